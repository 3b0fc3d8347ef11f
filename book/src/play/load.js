// Loads the elements of `start.js`. Browsers load no modules from a disk: there, `offline.js` has all of them in one file, if
// `cargo book build` has made these pages.
if (!window.isPlayLoading) {
    window.isPlayLoading = true;
    const isOnDisk = location.protocol === "file:";
    const script = document.createElement("script");
    script.type = isOnDisk ? "text/javascript" : "module";
    script.src = new URL(isOnDisk ? "offline.js" : "start.js", document.currentScript.src);
    // Without the elements, a scene shows its recorded run instead of its preview. An old browser fails with a syntax error.
    script.onerror = () => document.documentElement.classList.add("no-player");
    addEventListener("error", event => event.filename === script.src && script.onerror());
    document.head.append(script);
}
