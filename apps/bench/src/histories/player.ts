/** Plays one history on both sides, step by step. */
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { atMost } from "@revoada/harness";
import type { Difference } from "./differences.ts";
import { AppImage } from "./images.ts";
import { type Expectation, type Files, judge, judgeRefusal, type Observation } from "./judge.ts";
import { type Project, repositoryOf } from "./project.ts";
import { Reference } from "./reference.ts";
import { readFiles, Side } from "./side.ts";
import type { CommandResult, Stage } from "./stage.ts";
import { describeStep, edited, type History, type Step, wordsOf } from "./steps.ts";

/** A container that crashes for the third time waits 20 s. */
const convergeMs = 60_000;
/** Longer than the first wait before a finished container would be restarted. */
const lingerMs = 12_000;
const plainUp: Step = { action: { type: "up" } };

export interface PlayedStep {
  readonly text: string;
  /** What Revoada said, if it refused. */
  readonly refusal?: string;
  readonly differences: readonly Difference[];
  readonly findings: readonly string[];
}

export class Player implements Disposable {
  /** The first is the `up` that starts the project. After the drawn steps may come an `up` that shows what they have left. */
  readonly played: PlayedStep[] = [];
  readonly #stage: Stage;
  readonly #history: History;
  readonly #signal: AbortSignal;
  readonly #image: AppImage;
  readonly #ours: Side;
  readonly #theirs: Side;
  readonly #reference: Reference;
  /** The project of the last `up` that was not refused. */
  #accepted: Project;
  #expected: Expectation = { data: {}, started: [], running: [], answer: undefined };

  constructor(stage: Stage, history: History, signal: AbortSignal) {
    const { project } = history;
    const log = (text: string): void => appendFileSync(join(stage.directory, `${project.id}.log`), `${text}\n`);
    this.#stage = stage;
    this.#history = history;
    this.#signal = signal;
    this.#accepted = project;
    this.#image = new AppImage(stage.registry, repositoryOf(project), project.hasImageVolume);
    this.#ours = new Side(stage, stage.revoada, project, log);
    this.#theirs = new Side(stage, stage.docker, project, log);
    this.#reference = new Reference(this.#theirs, stage.dockerd.socket, signal);
  }

  /** Ends at the first step with a finding, because the sides then differ. */
  async play(): Promise<void> {
    for (const step of [plainUp, ...this.#history.steps]) if (!(await this.#take(step))) return;
    const isAtRest = this.#expected.answer !== undefined && isDeepStrictEqual(this.#ours.project, this.#accepted);
    if (!isAtRest && !(await this.#take(plainUp))) return;
    await sleep(lingerMs, undefined, { signal: this.#signal });
    const { findings } = await this.#compare({ ...this.#expected, started: [] });
    if (findings.length > 0) this.played.push({ text: "nothing happens", differences: [], findings });
  }

  /** Frees the machines for further histories. */
  async tearDown(): Promise<void> {
    if (this.played.at(-1)?.findings.length !== 0) await this.#ours.compose(["ps", "--all"]);
    this.#ours.edit(this.#accepted);
    await this.#ours.compose(["down"]);
    await this.#theirs.compose(["--profile", "restore", "down", "--remove-orphans"]);
  }

  [Symbol.dispose](): void {
    this.#ours[Symbol.dispose]();
    this.#theirs[Symbol.dispose]();
  }

  async #take(step: Step): Promise<boolean> {
    this.#signal.throwIfAborted();
    const record = `step-${this.played.length}`;
    const project = edited(this.#ours.project, step.edit);
    const text = describeStep(step, project, record);
    const played = { text, ...(await this.#playOnBoth(step, project, record)) };
    this.played.push(played);
    return played.findings.length === 0;
  }

  /** Revoada goes first, because a command that it refuses must not reach Docker. */
  async #playOnBoth(step: Step, project: Project, record: string): Promise<Omit<PlayedStep, "text">> {
    const { edit, action } = step;
    if (edit?.type === "moved tag") this.#image.publish(project.tag);
    this.#image.ensure(project.tag);
    this.#ours.edit(project);
    if (action.type === "cp") for (const side of [this.#ours, this.#theirs]) side.addFile(record);
    if (action.type === "visit") await this.#ours.visit(record);
    if (action.type === "crash") await this.#ours.crash(action.role);
    const words = wordsOf(action, project, record);
    const before = words && (await this.#versions());
    // All histories have the same nginx and volumes, so a new one looks like another whose directory has just been renamed.
    const fresh = this.played.length === 0 ? ["--fresh"] : [];
    const result = words && (await this.#ours.compose([...words, ...fresh]));
    if (before && result?.output.includes("error COMPOSE_REFUSED")) return this.#afterRefusal(step, before, result);
    if (action.type === "up") this.#accepted = project;
    const { expected, differences, hasSucceeded } = await this.#reference.play(step, project, record);
    // Docker says nothing when there is no container to stop or start.
    const isIdle =
      ["stop", "start", "restart"].includes(action.type) &&
      expected.started.length === 0 &&
      isDeepStrictEqual(expected.running, this.#expected.running);
    if (result !== undefined && result.code !== 0 && hasSucceeded && !isIdle)
      return { differences: [], findings: [`Docker succeeded, but Revoada failed: ${result.output.trim()}`] };
    const { seen, findings } = await this.#compare(expected);
    const hasKeptServices = findings.length === 0 && seen.started.length < expected.started.length;
    return { differences: [...differences, ...(hasKeptServices ? (["kept services"] as const) : [])], findings };
  }

  async #afterRefusal({ action }: Step, before: Files, { output }: CommandResult): Promise<Omit<PlayedStep, "text">> {
    const findings = [...judgeRefusal(before, await this.#versions())];
    if (isDeepStrictEqual(action, plainUp.action) && isDeepStrictEqual(this.#ours.project, this.#accepted))
      findings.push("up was refused, although there is no edit to undo");
    this.#ours.edit(this.#accepted);
    this.#reference.edit(this.#accepted);
    findings.push(...(await this.#compare({ ...this.#expected, started: [] })).findings);
    const reasons = output.split("\n").filter((line) => /^refused: |^error /.test(line));
    return { refusal: reasons[0] ?? output, differences: [], findings };
  }

  /** Waits for Revoada to get where Docker is. */
  async #compare(expected: Expectation): Promise<{ readonly seen: Observation; readonly findings: readonly string[] }> {
    const look = async () => {
      const unvisited = { ...this.#ours.look(), answer: expected.answer };
      const isWorthAVisit = judge(expected, unvisited).length === 0;
      const seen = isWorthAVisit ? { ...unvisited, answer: await this.#ours.visit() } : unvisited;
      return { seen, findings: judge(expected, seen) };
    };
    let result = await look();
    const hasConverged = async (): Promise<boolean> => (result = await look()).findings.length === 0;
    if (result.findings.length > 0)
      await atMost(hasConverged, { withinMs: convergeMs, intervalMs: 300, signal: this.#signal });
    this.#ours.accept(result.seen);
    this.#expected = expected;
    return result;
  }

  /** All that a refused command must leave alone: the local files, the processes and the cluster's objects. */
  async #versions(): Promise<Files> {
    const { id } = this.#ours.project;
    const versions: Record<string, string> = { ...readFiles(this.#ours.directory) };
    for (const { pid, run } of this.#ours.processes()) versions[run] = pid;
    for (const object of await this.#stage.objectsOf(id)) {
      const { name, labels, annotations } = object.metadata;
      versions[`${object.kind} ${name}`] = JSON.stringify({ ...object, metadata: { labels, annotations }, status: {} });
    }
    return versions;
  }
}
