/** `pnpm bench`: prints each figure beside what it is compared with in the same run. */
import { appendFileSync } from "node:fs";
import { availableParallelism, cpus, loadavg, release, tmpdir, totalmem, type as systemName } from "node:os";
import { inspect } from "node:util";
import { parseCommand, usage, UsageError, type Command } from "./command.ts";
import { bundleOfCommit } from "./earlier-build.ts";
import { etcdVersion } from "./etcd/cluster.ts";
import { fileSystemOf, say } from "./host.ts";
import { boundRun } from "./leftovers.ts";
import { chooseBundle } from "./packaged.ts";
import type { Build, Scope } from "./scope.ts";
import { measureSection } from "./sections.ts";
import { figure } from "./table.ts";

function conditionsNow({ quick, etcd }: Scope): string {
  return [
    new Date().toISOString().slice(0, 10),
    `Node ${process.versions.node}`,
    etcd === undefined ? "**no etcd on the path**" : `etcd ${etcd}`,
    `${systemName()} ${release()}`,
    `${availableParallelism()} cores (${cpus()[0]?.model.trim()})`,
    `${figure(totalmem() / 2 ** 30)} GiB`,
    `logs on ${fileSystemOf(tmpdir())}`,
    `load average ${figure(loadavg()[0], 1)} at the start`,
    ...(quick ? ["**quick: too short to mean much**"] : []),
  ].join(", ");
}

function build(commit: string): Promise<string> {
  say(`building ${commit}, unless it is cached`);
  return bundleOfCommit(commit);
}

/** Chooses the measured build. Resolves with the builds that `--against` compares. */
async function prepareBuilds({ commit, bundle, against }: Command): Promise<readonly Build[] | undefined> {
  const measured = commit === undefined ? bundle : await build(commit);
  if (measured !== undefined) chooseBundle(measured);
  if (against === undefined) return undefined;
  const builds: Build[] = [{ name: commit ?? bundle ?? "working tree", bundle: measured }];
  for (const name of against) builds.push({ name, bundle: await build(name) });
  return builds;
}

/** Reports each section at once, so that an aborted run loses only one. Continues after a failure. */
async function measure(command: Command): Promise<void> {
  const { sections, leftOut, quick, rounds, before, report } = command;
  if (leftOut.length > 0) say(`left out, as they cannot run these builds: ${leftOut.join(", ")}`);
  const builds = await prepareBuilds(command);
  const scope: Scope = { quick, rounds, before, builds, etcd: etcdVersion(), say };
  const failed: string[] = [];
  for (const name of sections) {
    say(`measuring ${name}`);
    const conditions = conditionsNow(scope);
    const beganMs = performance.now();
    const seconds = (): string => figure((performance.now() - beganMs) / 1000);
    try {
      const tables = await measureSection(name, scope);
      const text = `\n## ${name}\n\n${conditions}. It took ${seconds()} s.\n\n${tables}\n`;
      say(text);
      if (report !== undefined) appendFileSync(report, text);
    } catch (error) {
      failed.push(name);
      say(`${name} FAILED after ${seconds()} s: ${inspect(error)}`);
    }
  }
  if (failed.length > 0) throw new Error(`not measured: ${failed.join(", ")}`);
}

async function main(): Promise<void> {
  if (process.argv.includes("--help")) return void process.stdout.write(usage);
  const command = parseCommand(process.argv.slice(2));
  const unbound = boundRun(command.limitMs, say);
  await measure(command).finally(unbound);
}

try {
  await main();
} catch (error) {
  const isUsage = error instanceof UsageError;
  process.stderr.write(
    `error ${isUsage ? `CLI_BAD_VALUE: ${error.message}` : String((error as Error).stack ?? error)}\n`,
  );
  process.exitCode = isUsage ? 2 : 1;
}
