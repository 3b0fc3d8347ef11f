//! The commands and categories that Redis and Valkey have added since Redis 7.0.
//!
//! None of these commands exists here, and none of these categories has a command that does. So a rule that
//! names one allows and denies nothing. Other unknown names stay errors, as in Redis, because a misspelt
//! `-flushall` must not leave that command allowed.

use super::command_index;

/// The newer commands and subcommands, up to Redis 8.12 and Valkey 9.2.
const COMMANDS: &str = "\
    acl|delrole acl|digest acl|getrole acl|roles acl|setrole arcount ardel ardelrange arget argetrange \
    argrep arinfo arinsert arlastitems arlen armget armset arnext arop arring arscan arseek arset backup \
    backup|abort backup|cleanup backup|help backup|list backup|seal backup|start backup|status \
    bitconvert bitrangeintarray bitroarop bless bless|clear bless|get bless|scan bless|set blmovem \
    bzmove client|capa client|import-source client|no-touch client|setinfo clusterscan \
    cluster|cancelslotmigrations cluster|flushslot cluster|getslotmigrations cluster|migrateslots \
    cluster|migration cluster|myshardid cluster|slot-stats cluster|syncslots commandlog commandlog|get \
    commandlog|help commandlog|len commandlog|reset config|info delex delifeq digest hexpire hexpireat \
    hexpiretime hgetdel hgetex himport himport|discard himport|discardall himport|prepare himport|set \
    hotkeys hotkeys|get hotkeys|help hotkeys|reset hotkeys|start hotkeys|stop hpersist hpexpire \
    hpexpireat hpexpiretime hpttl hsetex httl increx lmovem msetex phdel phget phgetall phmget phmset \
    phpathcount phpathdel phpathexists phpathscan phprefixes phscan phset saddex script|show sdiffcard \
    sentinel|get-primary-addr-by-name sentinel|is-primary-down-by-addr sentinel|primaries \
    sentinel|primary sexpire sexpireat sexpiretime sflush spersist spexpire spexpireat spexpiretime \
    spttl sttl sunioncard trimslots vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember \
    vrange vrem vsetattr vsim waitaof xackdel xcfgset xdelex xidmprecord xnack zmove zmovemember";

/// The newer categories, followed by those of the modules that come with Redis 8.
const CATEGORIES: &str = "array pathhash bloom cms cuckoo json search tdigest timeseries topk";

/// Is this a command or subcommand of a newer server, or of a module?
pub(crate) fn is_newer_command(name: &[u8]) -> bool {
    is_listed(COMMANDS, name) || is_module_command(name)
}

/// Is this a category of a newer server? `name` has no `@`.
pub(super) fn is_newer_category(name: &[u8]) -> bool {
    is_listed(CATEGORIES, name)
}

fn is_listed(list: &str, name: &[u8]) -> bool {
    list.split(' ').any(|listed| listed.as_bytes().eq_ignore_ascii_case(name))
}

/// Modules name their commands `prefix.command`, such as `json.get`. With a command as its prefix, the name
/// is rather a misspelt subcommand, such as `config.set`.
fn is_module_command(name: &[u8]) -> bool {
    let Some(dot) = name.iter().position(|byte| *byte == b'.') else { return false };
    let (prefix, command) = (&name[..dot], &name[dot + 1..]);
    let is_name = |part: &[u8]| {
        !part.is_empty() && part.iter().all(|byte| byte.is_ascii_alphanumeric() || b"_|".contains(byte))
    };
    is_name(prefix) && is_name(command) && command_index::find(prefix).is_none()
}
