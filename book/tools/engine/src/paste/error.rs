//! Why a text is refused. Each sentence ends with the next step, and is listed in `book/po/elsewhere.toml`.

use std::fmt;

use crate::scenes::MAX_SERVERS;

/// A number is that of a line, unless the variant says otherwise.
pub(super) enum Refusal {
    TooLong,
    TooManyHosts,
    TooManyFiles,
    Nothing,
    OnlyComments,
    MostlyComments,
    Unsupported(&'static str),
    Malformed(usize, &'static str),
    Disagreement(usize, usize, &'static str),
    UnknownOwners(usize, usize, &'static str),
    TwoStates(usize, usize),
    SecondMaster(usize),
    RepeatedSentinel(usize),
    OwnReplica(usize),
    Chained(usize),
    DeadMaster(usize),
    NamesAndAddresses,
    ClusterAndSentinel,
    ClusterAndStandalone,
    /// The name of what the text has instead of a list of the cluster's nodes.
    NoMembers(&'static str),
    MissingMembers,
    /// The number of slots that have a master.
    MissingSlots(usize),
    NoMonitor,
    NoSentinels,
    NoReplicas,
    OnlyInfoSentinel,
    OnlyPods,
    OnlyRole,
    NoHosts,
    ShortList {
        stated: usize,
        listed: usize,
        command: &'static str,
    },
}

impl Refusal {
    /// Can the text be read together with another one?
    pub(super) fn is_incomplete(&self) -> bool {
        use Refusal::*;
        matches!(
            self,
            NoMembers(_)
                | MissingMembers
                | MissingSlots(_)
                | NoMonitor
                | NoSentinels
                | NoReplicas
                | OnlyInfoSentinel
                | OnlyPods
                | OnlyRole
                | NoHosts
                | ShortList { .. }
        )
    }
}

const ASK_SENTINEL: &str =
    "the output of `SENTINEL MASTER <name>`, `SENTINEL REPLICAS <name>` and `SENTINEL SENTINELS <name>`";
const ASK_ANY: &str = "the output of `CLUSTER NODES`, the `sentinel.conf` of a running sentinel, or the \
    output of `INFO` on the master";

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        use Refusal::*;
        let sentence = match self {
            TooLong => "The text is longer than 1 MB: paste only the files of one deployment.".into(),
            TooManyHosts => format!(
                "The text has more than {MAX_SERVERS} nodes and sentinels, which is the limit here: build a \
                 smaller deployment of the same shape in the form."
            ),
            TooManyFiles => "The text has too many files or replies: paste each of them only once.".into(),
            Nothing => format!(
                "No line of this text describes a deployment or a setting that is modelled: paste {ASK_ANY}."
            ),
            OnlyComments => {
                "Every line of this text is a comment: remove the `#` from the lines that should \
                be read."
                    .into()
            }
            MostlyComments => format!(
                "Most lines of this text are comments, and the others describe no deployment: remove the `#` \
                 from the lines that should be read, or paste {ASK_ANY}."
            ),
            Unsupported("Helm values") => format!(
                "This text looks like Helm values, which do not show what is running: paste {ASK_ANY}, and \
                 the output of `kubectl get pods -o wide`."
            ),
            Unsupported("Kubernetes") => format!(
                "This text looks like a Kubernetes manifest, which does not show what is running: paste \
                 {ASK_ANY}, and the output of `kubectl get pods -o wide`."
            ),
            Unsupported("Compose") => format!(
                "This text looks like a Compose file, which does not show what is running: paste {ASK_ANY}."
            ),
            Unsupported("log") => format!(
                "This text looks like a log, which shows events but not the whole deployment: paste \
                 {ASK_ANY}."
            ),
            Unsupported(what) => format!("`{what}` does not show enough of a deployment: paste {ASK_ANY}."),
            Malformed(line, what) => format!(
                "Line {line} is not a valid line of {what}: check that it was copied whole, and that it has \
                 no placeholders."
            ),
            Disagreement(first, second, what) => {
                format!("Lines {first} and {second} disagree about {what}: remove one of them.")
            }
            UnknownOwners(first, second, what) => format!(
                "Lines {first} and {second} disagree about {what}, and the text does not say which nodes \
                 they belong to: run `redis-cli -h <host> -p <port> CONFIG GET {what}` for each node, and \
                 paste the commands with their output."
            ),
            TwoStates(first, second) => format!(
                "Lines {first} and {second} describe different deployments, or one deployment before and \
                 after a change such as a failover: keep only the latest output of one deployment."
            ),
            SecondMaster(line) => {
                format!("Line {line} is about a second master: keep the lines of one master.")
            }
            RepeatedSentinel(line) => {
                format!("Line {line} lists a sentinel for the second time: keep the list of one sentinel.")
            }
            OwnReplica(line) => format!(
                "Line {line} lists the master as its own replica: check which node is the master now, and \
                 correct or remove that entry in the text."
            ),
            Chained(line) => format!(
                "Line {line} lists a replica of a replica, which is not modelled: remove that replica from \
                 the text."
            ),
            DeadMaster(line) => format!(
                "Line {line} shows a master that is down or unreachable, but the test starts with working \
                 masters: repair it or wait for the failover, then paste the new output."
            ),
            NamesAndAddresses => "One list has host names and another has IP addresses, so a host could be \
                counted twice: keep only one of the lists."
                .into(),
            ClusterAndSentinel => "The text mixes Cluster and Sentinel: paste one deployment.".into(),
            ClusterAndStandalone => {
                "The text mixes a cluster and a node that is not in cluster mode: paste one deployment."
                    .into()
            }
            NoMembers(what) => format!(
                "`{what}` shows that this is a cluster, but not the state of all its nodes: paste the output \
                 of `CLUSTER NODES`."
            ),
            MissingMembers => {
                "Some nodes of the cluster are unreachable or missing from the text: paste the \
                whole output of `CLUSTER NODES`, without a filter."
                    .into()
            }
            MissingSlots(slots) => format!(
                "The masters have {slots} slots, not 16384: paste the whole output of `CLUSTER NODES`. If \
                 nothing is missing from it, assign the other slots first."
            ),
            NoMonitor => {
                "The line `sentinel monitor` is missing: paste the whole `sentinel.conf`, or add the \
                output of `SENTINEL MASTER <name>`."
                    .into()
            }
            NoSentinels => format!(
                "The sentinels are not listed: paste the whole file of a running sentinel, or {ASK_SENTINEL}."
            ),
            NoReplicas => format!("The replicas are not listed: add {ASK_SENTINEL}."),
            OnlyInfoSentinel => {
                format!("`INFO sentinel` has neither the quorum nor the other hosts: add {ASK_SENTINEL}.")
            }
            OnlyPods => format!("The list of pods shows machines, but no roles: add {ASK_ANY}."),
            NoHosts => format!("The text has settings of single nodes, but no hosts: add {ASK_ANY}."),
            OnlyRole => "The text does not list the master's replicas: add the whole output of `INFO \
                replication` on the master."
                .into(),
            ShortList { stated, listed, command } => format!(
                "The text counts {stated} hosts in a list that has only {listed}: paste the whole output of \
                 `{command}`."
            ),
        };
        f.write_str(&sentence)
    }
}
