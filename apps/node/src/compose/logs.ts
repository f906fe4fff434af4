import { isFabricError } from "@revoada/fabric";
import { messageOf } from "@revoada/fabric/util";
import type { Pod } from "@revoada/workload/objects";
import type { Invocation } from "../cli/command.ts";
import { durationFlag, numberFlag, pause } from "../cli/commands/common.ts";
import { exitCodes } from "../cli/exit-codes.ts";
import { note, warn } from "./messages.ts";
import { readMembers, selectServices, withProject } from "./open-project.ts";
import type { ProjectApi } from "./project-api.ts";
import { isRunning, podsOf, restartsOf, stateOfPod } from "./service-state.ts";
import { containerOf, type Member } from "./workloads.ts";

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

/** After `logs`, `-f` means to follow. Before the name of a YAML file, it can only have been meant as `--file`. */
function withFiles(invocation: Invocation): Invocation {
  const files = invocation.has("follow") ? invocation.arguments.filter((word) => /\.ya?ml$/i.test(word)) : [];
  const values = (flag: string): readonly string[] => {
    const given = invocation.values(flag);
    if (flag === "follow") return given.slice(files.length);
    return flag === "file" ? [...given, ...files] : given;
  };
  const names = invocation.arguments.filter((word) => !files.includes(word));
  return { ...invocation, arguments: names, values, has: (flag) => values(flag).length > 0 };
}

function rangeOf(invocation: Invocation): Query {
  const tail = invocation.value("tail") === "all" ? undefined : numberFlag(invocation, "tail", { least: 0, most: 1e9 });
  const sinceMs = durationFlag(invocation, "since");
  return {
    ...(tail !== undefined && { tailLines: String(tail) }),
    ...(sinceMs !== undefined && { sinceSeconds: String(Math.ceil(sinceMs / 1000)) }),
  };
}

function sourcesOf(member: Member): readonly Source[] {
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

function printerOf(invocation: Invocation, api: ProjectApi, width: number): Printer {
  const { stdout, signal } = api.io;
  return async (pod, query, position) => {
    const prefix = invocation.has("no-log-prefix") ? "" : `${pod.service.padEnd(width)} | `;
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
        output += `${prefix}${invocation.has("timestamps") ? line : line.slice(stamp.length)}\n`;
      }
      stdout.write(output);
      await stdout.flushed?.();
    }
  };
}

/** Goes on through restarts, updates and failovers, until the user interrupts. */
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
        else if (!run.hasWarned && !api.io.signal.aborted) warn(api.io, `${pod.service}: ${messageOf(error)}`);
        run.hasWarned = true;
        run.isTaken = false;
      });
    }
    await pause(pollMs, api.io.signal);
    denied.signal.throwIfAborted();
  }
}

async function printOnce({ io }: ProjectApi, pods: readonly Source[], print: Printer, range: Query): Promise<number> {
  let code: number = exitCodes.ok;
  for (const pod of pods) {
    try {
      if (hasLog(pod)) await print(pod, range, { time: "" });
      else note(io, `${pod.service} has no log yet: ${stateOfPod(pod).text}`);
    } catch (error) {
      io.signal.throwIfAborted();
      warn(io, `${pod.service}: ${messageOf(error)}`);
      code = exitCodes.failed;
    }
  }
  return code;
}

/** `revoada compose logs`. */
export function logs(given: Invocation): Promise<number> {
  const invocation = withFiles(given);
  const range = rangeOf(invocation);
  return withProject(invocation, async (api) => {
    const services = await selectServices(api, invocation.arguments);
    const print = printerOf(invocation, api, Math.max(0, ...services.map(({ service }) => service.length)));
    const list = async () => (await readMembers(api, invocation.arguments)).flatMap(sourcesOf);
    return invocation.has("follow")
      ? follow(api, list, print, range)
      : printOnce(api, services.flatMap(sourcesOf), print, range);
  });
}
