/** Loaded before a daemon, it makes Node name the other architecture, as it would on such a machine. */
Object.defineProperty(process, "arch", { value: process.arch === "x64" ? "arm64" : "x64" });
