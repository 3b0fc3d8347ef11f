use std::str::FromStr;

/// `redis://[[user:]password@]host[:port][/db]`. Missing parts come from the other options.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Uri {
    pub(super) host: String,
    pub(super) port: Option<u16>,
    pub(super) user: Option<String>,
    pub(super) password: Option<String>,
    pub(super) db: Option<u64>,
}

// Error messages.
const SCHEME: &str = "a URI must start with redis://";
const TLS: &str = "TLS is not supported";
const PORT: &str = "the port must be a number up to 65535";
const DATABASE: &str = "the database must be a number";
const ESCAPE: &str = "a % must be followed by two hexadecimal digits, and the result must be UTF-8";

impl FromStr for Uri {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Uri, &'static str> {
        if text.starts_with("rediss://") {
            return Err(TLS);
        }
        let rest = text.strip_prefix("redis://").ok_or(SCHEME)?;
        let (rest, db) = match rest.split_once('/') {
            Some((rest, "")) => (rest, None),
            Some((rest, db)) => (rest, Some(db.parse().map_err(|_| DATABASE)?)),
            None => (rest, None),
        };
        // The password may contain an `@`, so split at the last one.
        let (login, address) = match rest.rsplit_once('@') {
            Some((login, address)) => (Some(login), address),
            None => (None, rest),
        };
        let (user, password) = match login.map(|login| login.split_once(':').unwrap_or(("", login))) {
            None => (None, None),
            Some(("", password)) => (None, Some(unescape(password)?)),
            Some((user, password)) => (Some(unescape(user)?), Some(unescape(password)?)),
        };
        let (host, port) = split_port(address)?;
        let host = if host.is_empty() { "127.0.0.1".to_owned() } else { unescape(host)? };
        Ok(Uri { host, port, user, password, db })
    }
}

/// Splits `host:port`. An IPv6 address is in brackets, since it contains colons.
fn split_port(address: &str) -> Result<(&str, Option<u16>), &'static str> {
    let (host, port) = match address.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((host, "")) => (host, None),
        Some((host, port)) => (host, Some(port.strip_prefix(':').ok_or(PORT)?)),
        None => match address.rsplit_once(':') {
            Some((host, port)) => (host, Some(port)),
            None => (address, None),
        },
    };
    let port = port.map(|port| port.parse().map_err(|_| PORT)).transpose()?;
    Ok((host, port))
}

fn unescape(text: &str) -> Result<String, &'static str> {
    let mut bytes = Vec::with_capacity(text.len());
    let mut rest = text.bytes();
    while let Some(byte) = rest.next() {
        if byte != b'%' {
            bytes.push(byte);
            continue;
        }
        let mut digit = || rest.next().and_then(|digit| char::from(digit).to_digit(16));
        let (Some(high), Some(low)) = (digit(), digit()) else { return Err(ESCAPE) };
        bytes.push((high * 16 + low) as u8);
    }
    String::from_utf8(bytes).map_err(|_| ESCAPE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_uri_part_is_optional() {
        let uri = |host: &str, port, user: &str, password: &str, db| {
            let some = |text: &str| (!text.is_empty()).then(|| text.to_owned());
            Ok(Uri { host: host.to_owned(), port, user: some(user), password: some(password), db })
        };
        assert_eq!("redis://h".parse(), uri("h", None, "", "", None));
        assert_eq!("redis://".parse(), uri("127.0.0.1", None, "", "", None));
        assert_eq!("redis://:p@h:1/".parse(), uri("h", Some(1), "", "p", None));
        assert_eq!("redis://p@h".parse(), uri("h", None, "", "p", None));
        assert_eq!("redis://u:p@q%40@[::1]:2/3".parse(), uri("::1", Some(2), "u", "p@q@", Some(3)));
    }

    #[test]
    fn each_malformed_part_has_its_own_error() {
        let cases = [
            ("http://h", SCHEME),
            ("rediss://h", TLS),
            ("redis://h:99999", PORT),
            ("redis://[::1]x", PORT),
            ("redis://h/x", DATABASE),
            ("redis://%4@h", ESCAPE),
            ("redis://%ff@h", ESCAPE),
        ];
        for (text, error) in cases {
            assert_eq!(text.parse::<Uri>(), Err(error), "{text}");
        }
    }
}
