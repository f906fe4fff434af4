import { setMaxListeners } from "node:events";
import { join } from "node:path";
import {
  InvalidValueError,
  type ServedFace,
  type ServedFaceContext,
  type ServedFaceSettings,
  type StartedFace,
} from "@revoada/fabric";
import { Configuration } from "./api/configuration.ts";
import { apiListener, withPassword } from "./api/http.ts";
import { Listeners } from "./api/listen.ts";
import { mainLog } from "./api/logs.ts";
import { supervisorVersion } from "./api/methods.ts";
import { ProcessTable } from "./api/process-table.ts";
import { readText } from "./config/config-file.ts";
import { apiGroup } from "./objects.ts";
import { parseSettings, type Settings } from "./settings.ts";

/** supervisord's XML-RPC API for the processes of the whole cluster. Throws `FABRIC_INVALID_VALUE` for invalid settings. */
export function servedFace(settings: ServedFaceSettings): ServedFace {
  const parsed = parseSettings(settings);
  return {
    manifest: { name: "supervisor", api: `supervisord ${supervisorVersion}`, group: apiGroup, auditsRequests: true },
    start: (context) => start(parsed, context),
  };
}

async function start({ config, socket, tcp }: Settings, outer: ServedFaceContext): Promise<StartedFace> {
  const stop = new AbortController();
  const context = { ...outer, signal: AbortSignal.any([outer.signal, stop.signal]) };
  setMaxListeners(0, context.signal);
  const listeners = new Listeners();
  const dispose = (): Promise<void> => {
    stop.abort();
    return listeners.close();
  };
  try {
    const table = new ProcessTable(context);
    await table.informer.synced();
    const configuration = new Configuration(config, table, context.logger);
    const listener = apiListener({ context, table, configuration, mainLog: mainLog(context, table.informer) });
    if (tcp !== undefined)
      await listeners.onTcp(
        tcp.host,
        tcp.port,
        withPassword(listener, tcp.username, readPassword(tcp.passwordFile), context.audit),
      );
    if (tcp === undefined || socket !== undefined)
      await listeners.onSocket(socket ?? join(context.node.directory, "rpc.sock"), listener);
    await configuration.addMissing();
    return { endpoints: listeners.endpoints, [Symbol.asyncDispose]: dispose };
  } catch (error) {
    await dispose();
    throw error;
  }
}

function readPassword(path: string): string {
  const password = readText(path).trim();
  if (password === "") throw new InvalidValueError("passwordFile", path, "a file with a password");
  return password;
}
