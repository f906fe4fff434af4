// Preloaded into a server. On SIGUSR2 it collects garbage and writes the memory in use to the file MEMORY_PROBE_FILE.
import { writeFileSync } from "node:fs";

process.on("SIGUSR2", () => {
  globalThis.gc?.({ type: "major", execution: "sync", flavor: "last-resort" });
  writeFileSync(process.env["MEMORY_PROBE_FILE"] ?? "", JSON.stringify(process.memoryUsage()));
});
