/** Runs the command of `process.argv`, and handles the signals and output errors of the process. */
import { constants } from "node:os";
import { CliFileError } from "@revoada/host/internal/client";
import { processIo } from "./io.ts";
import { loadCommands } from "./load-commands.ts";
import { renderError } from "./output.ts";
import { runCli } from "./run.ts";

const exitGraceMs = 2000;
const stopSignals = ["SIGINT", "SIGTERM"] as const;

const words = process.argv.slice(2);
const interruption = new AbortController();
let hasEnded = false;
for (const name of stopSignals) {
  process.on(name, () => {
    // The first signal starts a graceful shutdown, the second exits at once.
    if (interruption.signal.aborted || hasEnded) process.exit(128 + constants.signals[name]);
    interruption.abort();
  });
}
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  // The reader has closed the pipe, as `head` does.
  if (error.code === "EPIPE") process.exit(0);
  process.stderr.write(renderError(new CliFileError("write", "standard output", error), undefined));
  process.exit(1);
});
process.stderr.on("error", ({ code }: NodeJS.ErrnoException) => {
  // A daemon whose log file is on a full or failing disk drops the line.
  if (words[0] !== "up" || code === "EPIPE" || process.stderr.isTTY) process.exit(1);
});

const io = processIo(interruption.signal);
process.exitCode = await runCli(words, await loadCommands(words[0]), io);
hasEnded = true;
// Exiting would drop the output that a slow reader has not taken yet.
await Promise.all([io.stdout, io.stderr].map(async (output) => output.flushed?.()));
// A leaked handle must not keep a stopped daemon alive.
setTimeout(() => process.exit(), exitGraceMs).unref();
