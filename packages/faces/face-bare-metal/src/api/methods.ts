/** The `supervisor` namespace of the XML-RPC API. */
import type { ServedFaceContext } from "@revoada/fabric";
import { type Channel, channels } from "../config/process-config.ts";
import type { Log } from "../log-file.ts";
import { apiVersion, type Process, programRef, remoteEventRef } from "../objects.ts";
import { maxCallTextLength } from "../process/calls.ts";
import type { Configuration } from "./configuration.ts";
import { forEachProcess, ProcessControl } from "./control.ts";
import { method, type Method, type Methods } from "./dispatch.ts";
import { Fault, faultCodes } from "./fault.ts";
import { configInfo, processInfo } from "./info.ts";
import { logOf, readLog, tailLog } from "./logs.ts";
import type { ProcessTable } from "./process-table.ts";

/** The release of supervisord whose behaviour the face follows. */
export const supervisorVersion = "4.2.5";

export interface Api {
  readonly context: ServedFaceContext;
  readonly table: ProcessTable;
  readonly configuration: Configuration;
  readonly mainLog: Log;
}

const named = { name: "string" } as const;
const waiting = { wait: "boolean" } as const;
const signalling = { signal: "string" } as const;
const span = { offset: "int", length: "int" } as const;

export function supervisorMethods(api: Api): Methods {
  return { ...statusMethods(api), ...controlMethods(api), ...configurationMethods(api), ...logMethods(api) };
}

function statusMethods({ context, table }: Api): Methods {
  const getAPIVersion = method("string", {}, () => "3.0");
  return {
    getAPIVersion,
    getVersion: getAPIVersion,
    getSupervisorVersion: method("string", {}, () => supervisorVersion),
    getIdentification: method("string", {}, () => "supervisor"),
    getState: method("struct", {}, () => ({ statecode: 1, statename: "RUNNING" })),
    getPID: method("int", {}, () => process.pid),
    getProcessInfo: method("struct", named, ({ name }) => processInfo(table.named(name), context.clock.wallMs())),
    getAllProcessInfo: method("array", {}, () =>
      table.all().map((process) => processInfo(process, context.clock.wallMs())),
    ),
  };
}

function controlMethods({ context, table }: Api): Methods {
  const control = new ProcessControl(context, table);
  /** The processes of `group:*` or `group:`, and undefined for other names. */
  const wildcard = (name: string): Process[] | undefined =>
    /:\*?$/.test(name) ? table.ofGroup(name.replace(/:\*?$/, "")) : undefined;
  return {
    startProcess: method("boolean", { ...named, ...waiting }, ({ name, wait }) => {
      const group = wildcard(name);
      return group ? control.startAll(group, wait) : control.start(table.named(name), wait);
    }),
    stopProcess: method("boolean", { ...named, ...waiting }, ({ name, wait }) => {
      const group = wildcard(name);
      return group ? control.stopAll(group, wait) : control.stop(table.named(name), wait);
    }),
    signalProcess: method("boolean", { ...named, ...signalling }, ({ name, signal }) => {
      const group = wildcard(name);
      return group ? control.signalAll(group, signal) : control.signal(table.named(name), signal);
    }),
    startProcessGroup: method("array", { ...named, ...waiting }, ({ name, wait }) =>
      control.startAll(table.ofGroup(name), wait),
    ),
    stopProcessGroup: method("array", { ...named, ...waiting }, ({ name, wait }) =>
      control.stopAll(table.ofGroup(name), wait),
    ),
    signalProcessGroup: method("array", { ...named, ...signalling }, ({ name, signal }) =>
      control.signalAll(table.ofGroup(name), signal),
    ),
    startAllProcesses: method("array", waiting, ({ wait }) => control.startAll(table.byPriority(), wait)),
    stopAllProcesses: method("array", waiting, ({ wait }) => control.stopAll(table.byPriority(), wait)),
    signalAllProcesses: method("array", signalling, ({ signal }) => control.signalAll(table.byPriority(), signal)),
    shutdown: method("boolean", {}, async () => {
      const failed = (await control.stopAll(table.byPriority(), false)).find(
        ({ status }) => status === faultCodes.FAILED,
      );
      if (failed !== undefined) throw new Fault("FAILED", `${failed.name}: ${failed.description}`);
    }),
    sendProcessStdin: method("boolean", { ...named, chars: "string" }, ({ name, chars }) =>
      control.sendInput(table.named(name), chars),
    ),
    sendRemoteCommEvent: method("boolean", { type: "string", data: "string" }, ({ type, data }) => {
      const { kind, name } = remoteEventRef;
      const value = { apiVersion, kind, metadata: { name }, payload: `type:${type}\n${data}` };
      if (value.payload.length > maxCallTextLength)
        throw new Fault("BAD_ARGUMENTS", `more than ${maxCallTextLength} characters`);
      return table.write({ writes: [{ type: "put", ref: remoteEventRef, value }] });
    }),
  };
}

function configurationMethods({ configuration, table }: Api): Methods {
  const isActive = (name: string): boolean => table.informer.get(programRef(name)) !== undefined;
  return {
    reloadConfig: method("array", {}, () => {
      const { added, changed, removed } = configuration.reread();
      return [[added, changed, removed]];
    }),
    addProcessGroup: method("boolean", named, ({ name }) => configuration.add(name)),
    removeProcessGroup: method("boolean", named, ({ name }) => configuration.remove(name)),
    restart: method("boolean", {}, () => configuration.reload()),
    getAllConfigInfo: method("array", {}, () =>
      configuration
        .available()
        .flatMap((group) => group.processes.map((options) => configInfo(group, options, isActive(group.name))))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    ),
  };
}

function logMethods({ context, table, mainLog }: Api): Methods {
  const reader = (result: Method["result"], read: typeof readLog | typeof tailLog, channel: Channel): Method =>
    method(result, { ...named, ...span }, ({ name, offset, length }) =>
      read(logOf(context, table.named(name), channel), offset, length),
    );
  const clear = async (process: Process): Promise<void> => {
    for (const channel of channels) await logOf(context, process, channel)?.clear();
  };
  const readMainLog = method("string", span, ({ offset, length }) => readLog(mainLog, offset, length));
  const clearProcessLogs = method("boolean", named, ({ name }) => clear(table.named(name)));
  return {
    readMainLog,
    readLog: readMainLog,
    clearLog: method("boolean", {}, () => mainLog.clear()),
    readProcessLog: reader("string", readLog, "stdout"),
    readProcessStdoutLog: reader("string", readLog, "stdout"),
    readProcessStderrLog: reader("string", readLog, "stderr"),
    tailProcessLog: reader("array", tailLog, "stdout"),
    tailProcessStdoutLog: reader("array", tailLog, "stdout"),
    tailProcessStderrLog: reader("array", tailLog, "stderr"),
    clearProcessLogs,
    clearProcessLog: clearProcessLogs,
    clearAllProcessLogs: method("array", {}, () => forEachProcess(table.byPriority(), clear)),
  };
}
