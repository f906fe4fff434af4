import { readFile } from "node:fs/promises";
import { closely, until } from "@revoada/harness";
import { PodWatch, Visitors } from "@revoada/harness/daemons";
import type { Pod } from "@revoada/workload/objects";
import { DemonstrationError } from "./failure.ts";
import type { Daemon, Fleet } from "./fleet.ts";
import { compareWithPrediction, predictLoss } from "./prediction.ts";
import { type DemonstrationResult, type Progress, round } from "./report.ts";

/** Names of the manifests: a web server that runs three times, and a program that must not run twice. */
const webServer = "lighthouse";
const singleton = "log-book";
const namespace = "harbour";
const replicas = 3;
const observedMs = 200;
const withinMs = 60_000;

/** The failover times after one machine failure. */
export type WorkloadResult = DemonstrationResult["workloads"];

/** Configures the file to which the singleton appends its time and pid. */
export async function nameLogBook(fleet: Fleet, file: string): Promise<void> {
  const settings = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "log-book", namespace }, data: { file } };
  const body = new TextEncoder().encode(JSON.stringify(settings));
  await until(
    "the log book to be configured",
    () => fleet.founder.ask(({ face }) => face.apply({ format: "json", body, source: "log-book" })),
    closely(withinMs),
  );
}

/** Observes the demonstration's pods and sends requests to its web server. */
export class Programs implements AsyncDisposable {
  readonly #fleet: Fleet;
  #pods: PodWatch;
  readonly #logBook: string;
  #visitors: Visitors | undefined;

  constructor(fleet: Fleet, logBook: string) {
    this.#fleet = fleet;
    this.#logBook = logBook;
    this.#pods = new PodWatch(fleet, namespace);
  }

  async untilReady(): Promise<readonly Pod[]> {
    return until(
      "the programs to run",
      async () => {
        const pods = [...this.#pods.ready(webServer), ...this.#pods.ready(singleton)];
        if (pods.length === replicas + 1) return pods;
        throw new DemonstrationError(this.#pods.all().map(describePod).join("; ") || "no pod was created");
      },
      closely(withinMs),
    );
  }

  visit(): void {
    this.#visitors ??= new Visitors(() => this.#pods.ready(webServer));
  }

  /** Kills the singleton's machine and waits until its pods are replaced. */
  async loseMachine(progress: Progress): Promise<{ readonly victim: Daemon; readonly result: WorkloadResult }> {
    const before = await this.untilReady();
    const writer = before.find((pod) => isNamed(pod, singleton)) as Pod;
    const lost = before.filter((pod) => pod.spec.nodeName === writer.spec.nodeName);
    const machine = this.#machineOf(writer);
    const visitors = this.#visitors;
    if (visitors === undefined || lost.length < 2)
      throw new DemonstrationError("the machine of the singleton runs no web server");
    await this.#askOthersThan(machine);
    const prediction = await predictLoss(machine, progress);
    progress.step(
      `losing the machine ${machine.name}, with ${lost.map(({ metadata }) => metadata.name).join(" and ")} on it`,
    );
    const failedBefore = visitors.failed;
    const lostMs = await machine.cutPower();
    await until(
      "the loss to be noticed",
      async () =>
        this.#pods.ready(webServer).some(({ metadata }) => lost.some((pod) => pod.metadata.uid === metadata.uid))
          ? undefined
          : true,
      closely(withinMs),
    );
    const noticedMs = performance.now() - lostMs;
    const known = new Set(before.map(({ metadata }) => metadata.uid));
    const replacedMs = await until(
      "replacements to answer",
      async () => {
        const answers = this.#pods
          .ready(webServer)
          .flatMap((pod) => (known.has(pod.metadata.uid) ? [] : (visitors.firstAnswerMs(pod) ?? [])));
        return answers.length < lost.length - 1 ? undefined : Math.max(...answers) - lostMs;
      },
      closely(withinMs),
    );
    const failedRequests = visitors.failed - failedBefore;
    progress.done(
      `its loss was noticed after ${Math.round(noticedMs)} ms; replacements answered after ${Math.round(replacedMs)} ms; ${failedRequests} requests failed`,
    );
    const change = await this.#changeOfWriter(lostMs);
    progress.done(
      `log-book-0, which must not run twice, writes from another machine after ${(change.replacedMs / 1000).toFixed(1)} s; both at once: ${change.overlapMs} ms`,
    );
    const replacements = (await this.untilReady()).filter(({ metadata }) => !known.has(metadata.uid));
    compareWithPrediction(prediction, replacements, progress);
    return {
      victim: machine,
      result: {
        ...{ replicas, noticedMs: round(noticedMs), replacedMs: round(replacedMs), failedRequests },
        ...{ singletonReplacedMs: round(change.replacedMs), singletonOverlapMs: change.overlapMs },
      },
    };
  }

  async close(): Promise<void> {
    await this.#visitors?.stop();
    await this.#pods.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Moves the pod watch to the surviving nodes. */
  async #askOthersThan(machine: Daemon): Promise<void> {
    const others = { running: () => this.#fleet.running().filter((daemon) => daemon !== machine) };
    const before = this.#pods;
    const after = new PodWatch(others, namespace);
    await until(
      "the pod list of the surviving nodes",
      async () => after.all().length >= before.all().length,
      closely(withinMs),
    );
    this.#pods = after;
    await before.close();
  }

  #machineOf({ spec: { nodeName } }: Pod): Daemon {
    const daemon = this.#fleet.daemons.find(({ name }) => name === nodeName);
    if (daemon === undefined) throw new DemonstrationError(`no node is called ${nodeName}`);
    return daemon;
  }

  /** Reads from the singleton's file when its replacement started and how long both copies wrote. */
  async #changeOfWriter(lostMs: number): Promise<{ readonly replacedMs: number; readonly overlapMs: number }> {
    return until(
      "the log book to be written again",
      async () => {
        const times = writingTimes(await readFile(this.#logBook, "utf8"));
        const next = times.find(({ firstMs }) => firstMs > lostMs);
        // An overlap shows only after the replacement has been writing for a while.
        if (next === undefined || next.lastMs - next.firstMs < observedMs) return undefined;
        const lastOfOthersMs = Math.max(...times.filter((one) => one !== next).map(({ lastMs }) => lastMs));
        return { replacedMs: next.firstMs - lostMs, overlapMs: round(Math.max(0, lastOfOthersMs - next.firstMs)) };
      },
      closely(withinMs),
    );
  }
}

/** When each process wrote first and last, on this process's monotonic clock. */
function writingTimes(logBook: string): readonly { readonly firstMs: number; readonly lastMs: number }[] {
  const offsetMs = Number(process.hrtime.bigint()) / 1e6 - performance.now();
  const times = new Map<string, { readonly firstMs: number; readonly lastMs: number }>();
  for (const line of logBook.split("\n")) {
    const [atNs, writer] = line.split(" ");
    if (writer === undefined) continue;
    const lastMs = Number(atNs) / 1e6 - offsetMs;
    times.set(writer, { firstMs: times.get(writer)?.firstMs ?? lastMs, lastMs });
  }
  return [...times.values()];
}

function describePod({ metadata, status }: Pod): string {
  const problem = status?.conditions?.find((condition) => condition.status === "False");
  return `${metadata.name}: ${problem?.message ?? status?.phase ?? "Pending"}`;
}

function isNamed(pod: Pod, name: string): boolean {
  return pod.metadata.labels?.["app.kubernetes.io/name"] === name;
}
