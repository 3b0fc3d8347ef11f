//! Maps a request path to a file, which is always below the served folder.

use std::path::{Path, PathBuf};

/// The target of a request.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Found {
    File(PathBuf),
    /// A redirect to this URL, for a folder requested without the trailing slash that relative links need.
    Folder(String),
    Nothing,
}

/// Resolves `url`, a path with an optional query, to a file below `root`.
pub(super) fn find(root: &Path, url: &str) -> Found {
    let (encoded, query) = url.split_at(url.find(['?', '#']).unwrap_or(url.len()));
    let path = percent_decoded(encoded);
    let Some(below) = path.strip_prefix('/') else { return Found::Nothing };
    let mut file = root.to_path_buf();
    for part in below.split('/').filter(|part| !part.is_empty()) {
        // Reject `..`, hidden files, and Windows drive letters and separators.
        if part.starts_with('.') && part != ".nojekyll" || part.contains(['\\', ':', '\0']) {
            return Found::Nothing;
        }
        file.push(part);
    }
    if file.is_dir() {
        if !below.is_empty() && !below.ends_with('/') {
            // A browser would read a location that starts with `//` as another host.
            return Found::Folder(format!("/{}/{query}", encoded.trim_start_matches('/')));
        }
        file.push("index.html");
    }
    // A symbolic link could still point outside the folder.
    let inside = match (file.canonicalize(), root.canonicalize()) {
        (Ok(file), Ok(root)) => file.starts_with(root) && file.is_file(),
        _ => false,
    };
    if inside { Found::File(file) } else { Found::Nothing }
}

/// The 404 page for a URL. A translation has its own, in its folder.
pub(super) fn not_found_page(root: &Path, url: &str) -> PathBuf {
    let folder = url.split(['/', '?', '#']).nth(1).unwrap_or_default();
    match find(root, &format!("/{folder}/404.html")) {
        Found::File(page) => page,
        _ => root.join("404.html"),
    }
}

pub(super) fn content_type(path: &Path) -> &'static str {
    match path.extension().and_then(|extension| extension.to_str()).unwrap_or_default() {
        "html" => "text/html; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "js" | "mjs" => "text/javascript; charset=utf-8",
        "json" | "map" => "application/json; charset=utf-8",
        "txt" | "md" => "text/plain; charset=utf-8",
        "svg" => "image/svg+xml",
        "png" => "image/png",
        "jpg" | "jpeg" => "image/jpeg",
        "gif" => "image/gif",
        "webp" => "image/webp",
        "ico" => "image/x-icon",
        "wasm" => "application/wasm",
        "woff2" => "font/woff2",
        "woff" => "font/woff",
        "ttf" => "font/ttf",
        _ => "application/octet-stream",
    }
}

/// Decodes percent-encoding, such as `%C3%A9` to `é`. Invalid sequences are left unchanged.
pub fn percent_decoded(text: &str) -> String {
    percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_files_below_the_root_are_found() {
        let outer = tempfile::tempdir().unwrap();
        std::fs::write(outer.path().join("secret.txt"), "").unwrap();
        let root = outer.path().join("book");
        std::fs::create_dir_all(root.join("sub")).unwrap();
        std::fs::write(root.join("index.html"), "").unwrap();
        std::fs::write(root.join("sub/é a.css"), "").unwrap();
        std::fs::write(root.join(".hidden"), "").unwrap();
        assert_eq!(find(&root, "/"), Found::File(root.join("index.html")));
        assert_eq!(find(&root, "/?x=/../"), Found::File(root.join("index.html")));
        assert_eq!(find(&root, "/sub/%C3%A9%20a.css"), Found::File(root.join("sub/é a.css")));
        for (url, target) in [("/sub", "/sub/"), ("//sub", "/sub/"), ("///sub?a=1", "/sub/?a=1")] {
            assert_eq!(find(&root, url), Found::Folder(target.into()));
        }
        for wrong in [
            "/../secret.txt",
            "/%2e%2e/secret.txt",
            "/sub/../../secret.txt",
            "/..%2fsecret.txt",
            "/..\\secret.txt",
            "/.hidden",
            "/sub/",
            "/no",
            "no",
            "",
            "//etc/passwd",
            "/C:/x",
            "/%00",
        ] {
            assert_eq!(find(&root, wrong), Found::Nothing, "{wrong}");
        }
    }

    #[cfg(unix)]
    #[test]
    fn a_symbolic_link_cannot_escape_the_root() {
        let outer = tempfile::tempdir().unwrap();
        std::fs::write(outer.path().join("secret.txt"), "").unwrap();
        let root = outer.path().join("book");
        std::fs::create_dir(&root).unwrap();
        std::os::unix::fs::symlink(outer.path().join("secret.txt"), root.join("link.txt")).unwrap();
        assert_eq!(find(&root, "/link.txt"), Found::Nothing);
    }
}
