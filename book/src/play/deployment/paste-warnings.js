// The sentences that say what was assumed about a pasted text, and how to replace the assumption with a fact.

/** @import { Warning } from "./paste.js" */
import { t } from "../language.js";

/** @typedef {Record<string, (values: {names: string}) => string>} Sentences By the code of the warning. */

/** @type {Sentences} These no longer apply to a host once the reader has set its zone. */
export const ZONE_WARNINGS = {
    "no-address": values => t("The text has no address for {names}. Check the zones in the form, because an extra zone can hide a failure.", values),
    loopback: values => t("A loopback address does not show which machine is meant, so one zone is assumed for {names}. Check the zones in the form.", values),
    "no-zone": values => t("The text names some zones, but none for {names}. Check the zones in the form, because an extra zone can hide a failure.", values),
    "no-pod": values => t("The list of pods has no entry for {names}. Check the zones in the form, because an extra zone can hide a failure.", values),
    "narrow-pods": () => t("The list of pods shows no machines. Add the output of `kubectl get pods -o wide`."),
    "pod-addresses": () => t("The hosts seem to be Kubernetes pods. Each pod has its own address, so a master and its replica may share a machine although their addresses differ. Add the output of `kubectl get pods -o wide`."),
    "container-addresses": () => t("The hosts seem to be containers, which can have different addresses on one machine. In the form, give the containers of each machine the same zone."),
    "unread-hosts": values => t("Lines that were not read mention {names}. If they say where these hosts run, set the zones in the form.", values),
    "own-address": values => t("No other host confirms the address of {names}, and it is unlike theirs. Behind NAT, a host reports its local address, so one machine may have become two zones. Check the zones in the form.", values),
};

/** @type {Sentences} */
export const WARNINGS = {
    ...ZONE_WARNINGS,
    "no-hosts-replication": () => t("The text does not list your hosts. To test them, add the output of `INFO` on the master, the `sentinel.conf` of a running sentinel, or the output of `CLUSTER NODES`. You can also enter them in the form."),
    "no-hosts-sentinel": () => t("The text does not list your replicas and sentinels. To test them, add the output of `SENTINEL MASTER <name>`, `SENTINEL REPLICAS <name>` and `SENTINEL SENTINELS <name>`. You can also enter them in the form."),
    "no-hosts-cluster": () => t("The text does not list the nodes of your cluster. To test them, add the output of `CLUSTER NODES`. You can also enter them in the form."),
    down: values => t("The text shows {names} as dead, disconnected or not in sync. The test starts in that state.", values),
    "no-quorum": () => t("The text has no quorum, so it is assumed. Add the output of `SENTINEL MASTER <name>`."),
    "names-and-addresses": values => t("The text has host names for {names}, and IP addresses for other hosts. Check in the form that no host or zone appears twice.", values),
    "pod-not-ready": values => t("Kubernetes reports the pod of {names} as not ready. The test assumes that it works.", values),
    "master-alias": () => t("The text gives the master several names or addresses. They are assumed to be the same server."),
    "same-address": () => t("Several hosts have the same address and port. Check in the form that each of them exists, and where it runs."),
    "views-differ": () => t("Parts of the text list different hosts. Check the hosts in the form, or paste only the latest output."),
    "replicas-not-listed": () => t("The text has no list of the replicas, so there may be more or fewer. Add the output of `INFO replication` on the master."),
    "sentinels-not-listed": () => t("The text has no list of the sentinels, so each file counts as one sentinel. Add the output of `SENTINEL SENTINELS <name>`."),
    "no-sentinel-states": () => t("The text does not show whether every replica and sentinel works, so that is assumed. Add the output of `SENTINEL REPLICAS <name>` and `SENTINEL SENTINELS <name>`."),
    "no-state": () => t("The text does not show whether every replica works, so that is assumed. Add the whole output of `INFO replication` on the master."),
    "cut-off": () => t("A reply seems to be cut off, so values may be missing. Check that it was copied whole."),
    "unknown-link-down": () => t("A replica is not connected to its master, but the text does not say which one. The test assumes that it works."),
    "guessed-replica": values => t("The text does not say which replica {names} belongs to, so one was chosen. Check the hosts in the form.", values),
    "all-replicas": values => t("The text does not say which node {names} belongs to, so it is assumed for the replicas. Check the hosts in the form.", values),
    "no-owner": values => t("A value of {names} was not used, because the text does not say which node it belongs to. Check the hosts in the form.", values),
    "from-replica": values => t("Only a replica states {names}. The other nodes are assumed to have the same, so add the master's configuration.", values),
    "from-master": values => t("The text states {names} only for some nodes. The others are assumed to have the same as the master.", values),
    repeated: values => t("One file has several values for {names}, and the last one was used. If these are the files of several nodes, paste each with its command, such as `cat replica.conf`.", values),
    corrected: values => t("A later paste has replaced an earlier value of {names}.", values),
    "min-replicas": () => t("`min_slaves_good_slaves` shows that `min-replicas-to-write` is set, but not its value. Add the output of `CONFIG GET min-replicas-*`."),
    "not-modelled": values => t("The text sets {names}, which can change a failover. The test imitates Redis 7.0 and plays the failures without that, so your results may differ.", values),
    include: () => t("The configuration includes another file, which may change any setting. Add the output of `CONFIG GET *`."),
    changed: () => t("The text has a command that changes the deployment. Only output is read, so check that it comes from after the change."),
    "no-slots": () => t("Nodes without slots were left out, because they hold no data and have no vote."),
    loading: () => t("`CLUSTER SHARDS` also reports a working replica as loading until it has received its first data. If that is the case, paste the output of `CLUSTER NODES`."),
    "cluster-check": () => t("`redis-cli --cluster` shows neither dead nodes nor the flag `nofailover`. To include them, add the output of `CLUSTER NODES`."),
    "cluster-shards": () => t("`CLUSTER SHARDS` does not show the flag `nofailover`. To include it, add the output of `CLUSTER NODES`."),
    yaml: () => t("Helm values, Compose files and manifests are not read. To include their settings, add the output of `CONFIG GET *`."),
    log: () => t("Log lines are not read. If they show a failover, check that the rest of the text comes from after it."),
    "not-read": values => t("{names} is not read. Check the hosts and settings in the form.", values),
};

/** The sentence has code between backticks. */
export const sentence = (/** @type {Warning} */ { code, names }) => WARNINGS[code]({ names: names.map(name => `\`${name}\``).join(", ") });
