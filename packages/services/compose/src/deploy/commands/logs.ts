import { isFabricError } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { stateOfPod } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { note, warn } from "../api/caller.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../api/project-api.ts";
import { readLiveServices, selectServices } from "../cluster/live-services.ts";
import { isRunning, podsOf, restartsOf } from "../cluster/service-state.ts";
import { containerOf, type LiveService } from "../cluster/workloads.ts";

const pollMs = 1000;
const maxLineLength = 1024 * 1024;

type Query = Readonly<Record<string, string>>;

/** How far one run of a container has been printed. */
interface Position {
  /** Of the last line, with nine decimals, so that times compare as text. */
  time: string;
}

/** A pod, narrowed to the container of one service. */
interface Source extends Pod {
  readonly service: string;
}

type Printer = (pod: Source, query: Query, position: Position) => Promise<void>;

/** Which lines to read, and how to write them. */
export interface LogOptions {
  /** By default all. */
  readonly services?: readonly string[] | undefined;
  /** Goes on through restarts, updates and failovers, until the caller's signal aborts. */
  readonly follows?: boolean | undefined;
  readonly tailLines?: number | undefined;
  readonly sinceMs?: number | undefined;
  readonly hasTimestamps?: boolean | undefined;
  /** Whether lines begin with the service's name, as by default. */
  readonly hasPrefix?: boolean | undefined;
  /** Takes whole lines. More are read once it has resolved. */
  readonly write: (lines: string) => Promise<void>;
}

function rangeOf({ tailLines, sinceMs }: LogOptions): Query {
  return {
    ...(tailLines !== undefined && { tailLines: String(tailLines) }),
    ...(sinceMs !== undefined && { sinceSeconds: String(Math.ceil(sinceMs / 1000)) }),
  };
}

function sourcesOf(member: LiveService): readonly Source[] {
  return podsOf(member).map((pod) => ({ ...pod, service: member.service }));
}

function hasLog({ status }: Pod): boolean {
  const { state, lastState } = status?.containerStatuses?.[0] ?? {};
  return (state?.running ?? state?.terminated ?? lastState?.terminated) !== undefined;
}

async function* linesOf(chunks: AsyncIterable<string>): AsyncGenerator<readonly string[]> {
  let rest = "";
  for await (const chunk of chunks) {
    const lines = (rest + chunk).split("\n");
    rest = (lines.at(-1) ?? "").length > maxLineLength ? "" : (lines.pop() ?? "");
    yield lines;
  }
  if (rest !== "") yield [rest];
}

function printerOf({ hasPrefix = true, hasTimestamps, write }: LogOptions, api: ProjectApi, width: number): Printer {
  const { signal } = api.caller;
  return async (pod, query, position) => {
    const prefix = hasPrefix ? `${pod.service.padEnd(width)} | ` : "";
    const printedUntil = position.time;
    const call = { query: { ...query, container: containerOf(pod), timestamps: "true" }, signal };
    const response = await api.client.open(`${api.pathOf("Pod", pod.metadata.name)}/log`, call);
    // A container can be silent for days, and a pager can stop reading. TCP's keep-alive notices a lost server.
    for await (const lines of linesOf(response.setTimeout(0).setEncoding("utf8"))) {
      let output = "";
      for (const line of lines) {
        const [stamp = "", seconds, fraction = "", zone] = /^([\dT:-]{19})(?:\.(\d+))?(\S+) /.exec(line) ?? [];
        const time = seconds === undefined ? position.time : `${seconds}.${fraction.padEnd(9, "0")}${zone}`;
        if (printedUntil !== "" && time <= printedUntil) continue;
        position.time = time;
        output += `${prefix}${hasTimestamps ? line : line.slice(stamp.length)}\n`;
      }
      await write(output);
    }
  };
}

async function follow(
  api: ProjectApi,
  list: () => Promise<readonly Source[]>,
  print: Printer,
  range: Query,
): Promise<never> {
  const runs = new Map<string, Position & { isTaken: boolean; hasWarned: boolean; readonly range: Query }>();
  const denied = new AbortController();
  for (let isFirst = true; ; isFirst = false) {
    const pods = new Map(
      (await list()).filter(hasLog).map((pod) => [`${pod.metadata.uid} ${pod.service} ${restartsOf(pod)}`, pod]),
    );
    for (const key of runs.keys()) if (!pods.has(key)) runs.delete(key);
    for (const [key, pod] of pods) {
      const run = runs.get(key) ?? { time: "", isTaken: false, hasWarned: false, range: isFirst ? range : {} };
      if (run.isTaken) continue;
      runs.set(key, run);
      run.isTaken = true;
      const start = run.time === "" ? run.range : { sinceTime: run.time.replace(/\.\d+/, "") };
      // The stream of a running container also ends when its node's daemon restarts.
      const onEnd = (): void => void (run.isTaken = !isRunning(pod));
      print(pod, { ...start, follow: "true" }, run).then(onEnd, (error: unknown) => {
        if (isFabricError(error, "KUBERNETES_FORBIDDEN")) denied.abort(error);
        else if (!run.hasWarned && !api.caller.signal.aborted) warn(api.caller, `${pod.service}: ${messageOf(error)}`);
        run.hasWarned = true;
        run.isTaken = false;
      });
    }
    await api.pause(pollMs);
    denied.signal.throwIfAborted();
  }
}

async function printOnce(
  { caller }: ProjectApi,
  pods: readonly Source[],
  print: Printer,
  range: Query,
): Promise<boolean> {
  let isWhole = true;
  for (const pod of pods) {
    try {
      if (hasLog(pod)) await print(pod, range, { time: "" });
      else note(caller, `${pod.service} has no log yet: ${stateOfPod(pod).text}`);
    } catch (error) {
      caller.signal.throwIfAborted();
      warn(caller, `${pod.service}: ${messageOf(error)}`);
      isWhole = false;
    }
  }
  return isWhole;
}

/** Writes the output of a project's containers. Resolves with false if it had to warn of a log that it could not read. */
export async function readLogs(target: ProjectTarget, options: LogOptions): Promise<boolean> {
  const api = apiOf(target);
  const { services: names = [], follows } = options;
  const range = rangeOf(options);
  const services = await selectServices(api, names);
  const print = printerOf(options, api, Math.max(0, ...services.map(({ service }) => service.length)));
  const list = async () => (await readLiveServices(api, names)).flatMap(sourcesOf);
  return follows ? follow(api, list, print, range) : printOnce(api, services.flatMap(sourcesOf), print, range);
}
