/** `pnpm conformance`: builds Kubernetes' conformance suite from Debian's sources, and runs it against clusters of two nodes. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { whyNoContainers } from "@revoada/harness/machines";
import { say } from "../host.ts";
import { bounded, inScratch } from "../torture/scratch.ts";
import { TestCluster } from "./cluster.ts";
import { type ConformanceCommand, helpText, parseConformanceCommand } from "./command.ts";
import { prepareSuite, type Suite } from "./suite.ts";
import type { Result } from "./transcript.ts";

const cache = join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "revoada-conformance");
const maxBuildMinutes = 120;

function refuse(reason: string): never {
  process.stderr.write(`error CLI_BAD_VALUE: ${reason}\n`);
  process.exit(2);
}

/** Each `[Serial]` test is a batch of its own. The longest tests come early, so that the run does not end by waiting for them. */
function batchesOf(tests: readonly string[]): (readonly string[])[] {
  const serial = tests.filter((name) => name.includes("[Serial]"));
  // These watch an idle pod for four minutes.
  const probes = tests.filter((name) => name.includes("Probing container"));
  const rest = tests.filter((name) => !serial.includes(name) && !probes.includes(name));
  // The scheduler's tests are late in the list.
  return [rest, probes, ...serial.toReversed().map((name) => [name])].filter((batch) => batch.length > 0);
}

/** Each cluster takes one batch at a time. */
async function runTests(
  suite: Suite,
  tests: readonly string[],
  command: ConformanceCommand,
  { logs, signal }: { readonly logs: string; readonly signal: AbortSignal },
  report: (result: Result) => void,
): Promise<void> {
  const batches = batchesOf(tests);
  await inScratch("conformance", async (directory) => {
    let starting = Promise.resolve();
    const work = async (_: unknown, index: number): Promise<void> => {
      await using cluster = new TestCluster(join(directory, `cluster-${index + 1}`), logs, suite, signal);
      // One at a time: when all nodes import the images at once, a slow machine finishes none in time.
      const start = (): Promise<void> => cluster.start();
      await (starting = starting.then(start, start));
      for (let batch; !signal.aborted && (batch = batches.shift()) !== undefined;)
        for await (const result of cluster.run(batch, command.parallel)) report(result);
    };
    for (const ended of await Promise.allSettled(
      Array.from({ length: Math.min(command.clusters, batches.length) }, work),
    ))
      if (ended.status === "rejected" && !signal.aborted) say(`a cluster failed: ${String(ended.reason)}`);
  });
}

async function run(suite: Suite, command: ConformanceCommand, signal: AbortSignal): Promise<boolean> {
  const tests = suite.tests.filter((name) => command.focus.test(name));
  if (tests.length === 0) refuse(`no conformance test matches ${command.focus}`);
  const logs = mkdtempSync(join(tmpdir(), "revoada-conformance-logs-"));
  say(`running ${tests.length} of ${suite.tests.length} tests`);

  const beganMs = performance.now();
  const failures = new Map(tests.map((name) => [name, `no result; see ${logs}`]));
  await runTests(suite, tests, command, { logs, signal }, ({ name, failure, log }) => {
    const seconds = String(Math.round((performance.now() - beganMs) / 1000));
    say(`${seconds.padStart(4)} s  ${failure === undefined ? "ok    " : "FAILED"} ${name}`);
    if (failure === undefined) return void failures.delete(name);
    const file = join(logs, `test-${suite.tests.indexOf(name) + 1}.log`);
    writeFileSync(file, `${name}\n${log}\n`);
    failures.set(name, `${failure}\nlog: ${file}`);
  });
  if (signal.aborted) say(`stopped early: ${(signal.reason as Error).message}`);
  for (const [name, failure] of failures) say(`\nFAILED ${name}\n${failure.replaceAll(/^/gm, "    ")}`);
  say(`\n${tests.length - failures.size} of ${tests.length} passed`);
  if (failures.size === 0) rmSync(logs, { recursive: true });
  return failures.size === 0;
}

async function main(): Promise<void> {
  let command: ConformanceCommand | undefined;
  try {
    command = parseConformanceCommand(process.argv.slice(2));
  } catch (error) {
    refuse((error as Error).message);
  }
  if (command === undefined) return say(helpText);
  const obstacle = whyNoContainers();
  if (obstacle !== undefined) refuse(`pnpm conformance ${obstacle}`);
  await bounded(maxBuildMinutes + command.maxMinutes, async (signal) => {
    const suite = await prepareSuite(cache, say, signal);
    return run(suite, command, AbortSignal.any([signal, AbortSignal.timeout(command.maxMinutes * 60_000)]));
  });
}

await main();
