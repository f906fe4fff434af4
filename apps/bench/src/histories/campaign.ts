/** Plays seeded histories of edits and commands under Docker and under Revoada, and compares the two after each step. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inspect } from "node:util";
import { pathOf } from "@revoada/harness";
import { whyNoDocker } from "../docker/dockerd.ts";
import { bundle } from "../packaged.ts";
import { type Difference, differences } from "./differences.ts";
import { type PlayedStep, Player } from "./player.ts";
import { describeProject } from "./project.ts";
import { type Stage, startStage } from "./stage.ts";
import { drawHistory, stepsPerHistory } from "./steps.ts";

/** A refusal is always safe, so a campaign with many would prove little. */
const maxRefusedShare = 0.2;

export interface HistoryOptions {
  readonly directory: string;
  readonly seeds: readonly number[];
  readonly parallel: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** Why the campaign cannot run on this host; undefined if it can. */
export function whyNoHistories(): string | undefined {
  return pathOf("nginx") === "" ? "needs nginx" : whyNoDocker();
}

function describePlayed({ text, refusal, differences: intended, findings }: PlayedStep, index: number): string {
  const notes = [
    ...(refusal === undefined ? [] : [refusal]),
    ...intended.map((name) => `intended: ${name}`),
    ...findings,
  ];
  return [`  ${String(index).padStart(2)}. ${text}`, ...notes.map((note) => `        ${note}`)].join("\n");
}

async function playSeed(stage: Stage, seed: number, { signal, say }: HistoryOptions): Promise<readonly PlayedStep[]> {
  const startMs = performance.now();
  const history = drawHistory(seed);
  using player = new Player(stage, history, signal);
  const { played } = player;
  await player.play().catch((error: unknown) => {
    signal.throwIfAborted();
    played.push({ text: "the next step could not be played", differences: [], findings: [inspect(error)] });
  });
  const isEqual = played.every(({ findings }) => findings.length === 0);
  const refused = played.filter(({ refusal }) => refusal !== undefined).length;
  const seconds = Math.round((performance.now() - startMs) / 1000);
  const story = [`  ${describeProject(history.project)}`, ...played.map(describePlayed)].join("\n");
  if (isEqual) say(`seed ${seed}, ${seconds} s: as under Docker, ${refused} refused`);
  else say(`seed ${seed}, ${seconds} s: DIFFERENT. Repeat it with: pnpm torture histories --seed ${seed}\n${story}`);
  await writeFile(join(stage.directory, `${history.project.id}-steps.log`), `${story}\n`);
  await player.tearDown();
  return played;
}

/** Prints the totals, and returns the findings. */
function sumUp(histories: ReadonlyMap<number, readonly PlayedStep[]>, say: HistoryOptions["say"]): readonly string[] {
  const drawn = [...histories.values()].flatMap((played) => played.slice(1, 1 + stepsPerHistory));
  const all = [...histories.values()].flat();
  for (const [name, description] of Object.entries(differences)) {
    const count = all.filter((step) => step.differences.includes(name as Difference)).length;
    say(`intended in ${count} steps, ${name}: ${description}`);
  }
  const refusals = drawn.flatMap(({ refusal }) => refusal?.replaceAll(/\S*seed-\d\S*/g, "…") ?? []);
  for (const [reason, { length }] of Map.groupBy(refusals, (text) => text)) say(`${length} times ${reason}`);
  const share = refusals.length / Math.max(1, drawn.length);
  say(`${histories.size} histories, ${drawn.length} steps, ${refusals.length} refused (${(100 * share).toFixed(1)} %)`);
  const findings = [...histories].flatMap(([seed, played]) =>
    played.flatMap((step) => step.findings.map((finding) => `seed ${seed}: ${step.text}: ${finding}`)),
  );
  // The share of a few histories says little.
  const hasTooMany = drawn.length >= 100 && share > maxRefusedShare;
  return hasTooMany ? [...findings, `more than ${100 * maxRefusedShare} % of the steps were refused`] : findings;
}

/** Resolves with the findings. */
export async function runHistories(options: HistoryOptions): Promise<readonly string[]> {
  const { directory, parallel, say } = options;
  const obstacle = whyNoHistories();
  if (obstacle !== undefined) throw new Error(obstacle);
  await using resources = new AsyncDisposableStack();
  const stage = await startStage(directory, await bundle(join(directory, "program")), resources);
  const queue = options.seeds.values();
  const histories = new Map<number, readonly PlayedStep[]>();
  const work = async (): Promise<void> => {
    for (const seed of queue) histories.set(seed, await playSeed(stage, seed, options));
  };
  await Promise.all(Array.from({ length: parallel }, work));
  return sumUp(histories, say);
}
