// ioredis with its default settings. It can apply a write twice, and hang, so copy `fixed.mjs` instead.

import { Cluster, Redis } from "ioredis";
import { serve } from "./wrapper.mjs";

await serve(
  (sentinels) => new Redis({ sentinels, name: "mymaster" }),
  (seeds) => new Cluster(seeds),
  ([endpoint]) => new Redis(endpoint),
);
