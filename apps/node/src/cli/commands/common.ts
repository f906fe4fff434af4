import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { FabricError, isFabricError, parseFence, parseLeaseId, type Fence, type LeaseId } from "@revoada/fabric";
import { ignore, shellWord, toPlain } from "@revoada/utils";
import { connectNode, type NodeClient } from "../../client.ts";
import { type ConfigSources, dataDirectoryOf, namedDirectoryOf } from "../../config/config.ts";
import { dataDirectoryFlag, serviceDataDirectory } from "../../config/settings.ts";
import { CliValueError } from "../../errors.ts";
import type { ArgumentSpec, CommandSpec, FlagSpec, Invocation } from "../command.ts";
import { outputFlag, type OutputFormat, type Paint, painter, renderValue } from "../output.ts";

/** Flags of all commands that call the daemon. */
export const clientFlags: readonly FlagSpec[] = [dataDirectoryFlag, outputFlag];

export const namespaceFlag: FlagSpec = {
  name: "namespace",
  short: "n",
  value: "NAME",
  summary: "the namespace of the resource",
};

/** The namespace of Kubernetes resources that name none. */
export const defaultNamespace = "default";

export const kindArgument: ArgumentSpec = { name: "KIND[.GROUP]", required: true, completes: "kind" };

/** Where the settings of this invocation come from. */
export function sourcesOf(invocation: Invocation): ConfigSources {
  const { io } = invocation;
  return {
    flag: (name) => invocation.value(name),
    flags: (name) => invocation.values(name),
    environment: io.environment,
    workingDirectory: io.workingDirectory,
  };
}

/** The data directory selected by flags and environment. */
export function directoryOf(invocation: Invocation): string {
  return dataDirectoryOf(sourcesOf(invocation));
}

/** As {@link directoryOf}, or else that of the machine's service. Not for commands that rewrite a stopped node's data. */
export function daemonDirectoryOf(invocation: Invocation): string {
  return dataDirectoryOf(sourcesOf(invocation), serviceDataDirectory);
}

/** For commands that rewrite a stopped node's data. They never guess the service's directory, but name it where it must be meant. */
export function stoppedDirectoryOf(invocation: Invocation, ofService: string = serviceDataDirectory): string {
  const directory = directoryOf(invocation);
  if (dataDirectoryOf(sourcesOf(invocation), ofService) === directory) return directory;
  throw new FabricError(
    "NODE_NOT_INITIALISED",
    `this command takes the data of this machine's service only if you name it: run systemctl stop revoada, then repeat the command and add --data-dir ${shellWord(ofService)}`,
  );
}

/** What a command that is advised needs in order to find the same directory. Empty, or with a space before it. */
export function givenDirectoryFlag(invocation: Invocation): string {
  return invocation.has("data-dir") ? ` --data-dir ${shellWord(directoryOf(invocation))}` : "";
}

/** Connects to the daemon of {@link daemonDirectoryOf}. A machine without any node, such as a workstation, is told so. */
export async function connectDaemon(
  invocation: Invocation,
  signal: AbortSignal,
  ofService: string = serviceDataDirectory,
): Promise<NodeClient> {
  const sources = sourcesOf(invocation);
  const directory = dataDirectoryOf(sources, ofService);
  if (namedDirectoryOf(sources) !== undefined || existsSync(directory)) return connectNode(directory, { signal });
  throw new FabricError(
    "NODE_UNREACHABLE",
    `this machine has no node in ${ofService} or ${directory}: run this command on a machine of the cluster, or name a node's directory with --data-dir`,
    { retryable: true },
  );
}

/** Connects to the daemon, runs the callback and closes the connection. */
export async function withNode<T>(invocation: Invocation, work: (node: NodeClient) => Promise<T>): Promise<T> {
  const node = await connectDaemon(invocation, invocation.io.signal);
  try {
    return await work(node);
  } catch (error) {
    throw await withAdvice(error, node, invocation);
  } finally {
    await node[Symbol.asyncDispose]();
  }
}

/** Makes the `run` of a command that needs the daemon from its beginning. */
export function onNode(work: (invocation: Invocation, node: NodeClient) => Promise<number | void>): CommandSpec["run"] {
  return (invocation) => withNode(invocation, (node) => work(invocation, node));
}

async function hasQuorum(node: NodeClient): Promise<boolean> {
  const status = await node.status().catch(ignore("the command's own error matters more"));
  return status?.consensus.quorum === true;
}

/** Adds the likely cause and a remedy to an error. */
async function withAdvice(error: unknown, node: NodeClient, invocation: Invocation): Promise<unknown> {
  const orStale = invocation.takes("stale") ? ", or read with --stale" : "";
  const retry = { retryable: true, cause: error };
  if (isFabricError(error, "RAFT_LAGGING"))
    return new FabricError(error.code, `${error.message}; use another node${orStale}`, retry);
  if (isFabricError(error, "RAFT_NO_QUORUM")) {
    const cause = (await hasQuorum(node)) ? error.message : "no majority of the voters answers";
    return new FabricError(error.code, `${cause}; see revoada status${orStale}`, retry);
  }
  if (!isFabricError(error, "CATALOG_READ_ONLY")) return error;
  try {
    const { awaits } = await node.status();
    return awaits === undefined ? error : new FabricError(error.code, `still forming: ${awaits}`, retry);
  } catch {
    return error;
  }
}

export function outputOf(invocation: Invocation): OutputFormat | undefined {
  return invocation.has("json") ? "json" : (invocation.value("output") as OutputFormat | undefined);
}

/** Prints a value in the `--output` format, or as text. */
export function show(invocation: Invocation, value: unknown, forPeople: (paint: Paint) => string): void {
  const format = outputOf(invocation);
  const { stdout, environment } = invocation.io;
  stdout.write(format === undefined ? forPeople(painter(stdout, environment)) : renderValue(toPlain(value), format));
}

/** A whole number out of a flag. Throws `CLI_INVALID_VALUE`. */
export function numberFlag(
  invocation: Invocation,
  flag: string,
  bounds: { readonly least: number; readonly most: number },
): number | undefined {
  const text = invocation.value(flag);
  if (text === undefined) return undefined;
  const value = /^\d{1,15}$/.test(text) ? Number(text) : Number.NaN;
  if (value >= bounds.least && value <= bounds.most) return value;
  throw new CliValueError(
    `--${flag}: expected a whole number from ${bounds.least} to ${bounds.most}, got ${JSON.stringify(text)}`,
  );
}

const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** `90s`, `24h`, `7d` as milliseconds; `name` is what messages call it. Throws `CLI_INVALID_VALUE`. */
export function parseDuration(text: string, name: string): number {
  const [, count, unit] = /^(\d{1,9})(ms|s|m|h|d)$/.exec(text) ?? [];
  const milliseconds = Number(count) * (unitMs[unit ?? ""] ?? Number.NaN);
  if (milliseconds >= 1) return milliseconds;
  throw new CliValueError(`${name}: expected a duration such as 90s, 24h or 7d, got ${JSON.stringify(text)}`);
}

/** A duration out of a flag. Throws `CLI_INVALID_VALUE`. */
export function durationFlag(invocation: Invocation, flag: string): number | undefined {
  const text = invocation.value(flag);
  return text === undefined ? undefined : parseDuration(text, `--${flag}`);
}

/** A lease's id; `name` is what messages call it. Throws `CLI_INVALID_VALUE`. */
export function parseLease(text: string, name: string): LeaseId {
  const id = /^[1-9]\d{0,15}$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(id)) return parseLeaseId(id);
  const expected = "the id of a lease, as lease list shows it";
  throw new CliValueError(`${name}: expected ${expected}, got ${JSON.stringify(text)}`);
}

/** The condition of a write. */
export const fenceFlag: FlagSpec = {
  name: "fence",
  value: "DUTY=TOKEN",
  summary: "fail unless this duty is held with this fencing token, such as reports=3/1042",
};

/** Parses `--fence`. Throws `CLI_INVALID_VALUE`. */
export function fenceOf(invocation: Invocation): { readonly fence?: Fence } {
  const text = invocation.value(fenceFlag.name);
  if (text === undefined) return {};
  const [, duty, term, index] = /^([^=]*)=(\d{1,16})\/(\d{1,16})$/.exec(text) ?? [];
  try {
    return { fence: parseFence({ duty, token: { term: Number(term), index: Number(index) } }) };
  } catch (error) {
    if (!isFabricError(error)) throw error;
    const expected = "a duty and its token, such as reports=3/1042";
    throw new CliValueError(`--fence: expected ${expected}, got ${JSON.stringify(text)}`);
  }
}

/** Sleeps; rejects with the signal's reason on abort. */
export function pause(milliseconds: number, signal: AbortSignal): Promise<void> {
  return sleep(milliseconds, undefined, { signal }).catch(() => signal.throwIfAborted());
}
