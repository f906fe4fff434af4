/** `pnpm soak`: the packaged program under a steady load on three machines, and whether its memory and disk level off. */
import { appendFileSync, cpSync, globSync, mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { whyMissing } from "@revoada/harness";
import { whyNoContainers } from "@revoada/harness/machines";
import { missing } from "../chaos/host.ts";
import { say } from "../host.ts";
import { chooseBundle, installPackage } from "../packaged.ts";
import { bounded, inScratch, wholeNumber } from "../torture/scratch.ts";
import { Soak, type SoakOptions } from "./soak.ts";
import { missingLoad, type Sample, trendsOf, trendTable } from "./verdict.ts";

const usage = `usage: pnpm soak [flags]
  --minutes N           the duration of the load (default: 40; below 10, some things may not expire often enough)
  --jobs N              Jobs per minute (default: 120)
  --out DIRECTORY       gets report.md, samples.jsonl and the logs (default: a new temporary one)
  --bundle DIRECTORY    runs this bundle or unpacked package instead of the working tree
  --default-retention   leaves the daemons' retention as it is; things then grow for hours
  --heap-snapshots      saves one of each thread in the middle and at the end, which raises resident memory`;

interface Command extends Omit<SoakOptions, "command" | "signal"> {
  readonly out: string;
}

function checkHost(): void {
  const reason = whyNoContainers() ?? missing("images") ?? whyMissing("btrfs", "restic");
  if (reason !== undefined) throw new Error(`cannot run here: ${reason}`);
}

/** Undefined if only the usage is wanted. */
function parseCommand(): Command | undefined {
  const { values } = parseArgs({
    options: {
      minutes: { type: "string", default: "40" },
      jobs: { type: "string", default: "120" },
      out: { type: "string" },
      bundle: { type: "string" },
      "default-retention": { type: "boolean", default: false },
      "heap-snapshots": { type: "boolean", default: false },
      help: { type: "boolean" },
    },
  });
  if (values.help) return undefined;
  const minutes = wholeNumber("minutes", values.minutes, { from: 2, to: 24 * 60 });
  const jobsPerMinute = wholeNumber("jobs", values.jobs, { from: 1, to: 6_000 });
  checkHost();
  if (values.bundle !== undefined) chooseBundle(values.bundle);
  const out = resolve(values.out ?? mkdtempSync(join(tmpdir(), "revoada-soak-figures-")));
  const heapDirectory = values["heap-snapshots"] ? out : undefined;
  return { minutes, jobsPerMinute, out, heapDirectory, hasDefaultRetention: values["default-retention"] };
}

/** Resolves with whether the soak has passed. */
async function record(soak: Soak, out: string): Promise<boolean> {
  const samples: Sample[] = [];
  mkdirSync(out, { recursive: true });
  writeFileSync(join(out, "samples.jsonl"), "");
  say(`figures go to ${out}`);
  for await (const sample of soak.samples()) {
    samples.push(sample);
    appendFileSync(join(out, "samples.jsonl"), `${JSON.stringify(sample)}\n`);
    const sizes = sample.readings
      .filter(({ subject, measure }) => subject.endsWith("daemon") && measure === "resident")
      .map(({ value }) => Math.round(value / 2 ** 20));
    say(`${sample.atSeconds} s: ${sample.counts["jobs"] ?? 0} Jobs, daemons ${sizes.join(" / ")} MiB`);
  }
  const trends = trendsOf(samples);
  const faults = [
    ...trends.filter(({ isGrowing }) => isGrowing).map(({ subject, measure }) => `still grows: ${subject}, ${measure}`),
    ...missingLoad(samples, soak.required),
    ...soak.loggedFaults(),
  ];
  const counts = Object.entries(samples.at(-1)?.counts ?? {}).map(([name, count]) => `${count} ${name}`);
  const verdict = faults.map((fault) => `- FAILED: ${fault}`).join("\n") || "Passed: everything has levelled off.";
  const report = [trendTable(trends), `In all: ${counts.join(", ")}.`, verdict].join("\n\n");
  writeFileSync(join(out, "report.md"), `${report}\n`);
  say(report);
  return faults.length === 0;
}

function run({ out, ...options }: Command, signal: AbortSignal): Promise<boolean> {
  return inScratch("soak", async (directory) => {
    const { command } = await installPackage(join(directory, "package"));
    await using soak = new Soak(directory, { ...options, command, signal });
    try {
      return await record(soak, out);
    } finally {
      for (const log of globSync("*/*.log", { cwd: directory })) cpSync(join(directory, log), join(out, log));
    }
  });
}

try {
  const command = parseCommand();
  if (command === undefined) say(usage);
  else await bounded(command.minutes + 10, (signal) => run(command, signal));
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n${usage}\n`);
  process.exitCode = 2;
}
