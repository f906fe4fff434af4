/** Keeps a command from writing into a project that is being rolled back, or has been since the command read it. */
import { FabricError } from "@revoada/fabric";
import type { ApiCall, ClusterClient } from "../client.ts";
import { ProjectApi } from "../project-api.ts";
import { refusal } from "../refusal.ts";
import { findHistory, type Found } from "./project-history.ts";
import { runningRollback } from "./requests.ts";

/** A project's history as a command has found it, and the API through which that command changes the project. */
export type Guarded = Found & {
  readonly api: ProjectApi;
  /** Rejects with `FACE_CONFLICT` once a rollback has begun. */
  readonly check: () => Promise<void>;
};

/** Helper pods and requests are no part of the project, and must be removed in any case. */
function changesProject(path: string, { method, query }: ApiCall): boolean {
  return method !== undefined && query?.["dryRun"] === undefined && !/\/(pods|historyrequests)(\/[^/]+)?$/.test(path);
}

/** Rejects with `COMPOSE_REFUSED` while a rollback runs. */
export async function guardAgainstRollback(api: ProjectApi): Promise<Guarded> {
  const found = await findHistory(api);
  if (found.history === undefined) return { ...found, api, check: async () => undefined };
  const running = await runningRollback(api);
  if (running !== undefined) {
    const { to } = running.spec;
    throw refusal(`a rollback to point ${to} is under way. To wait for it, run: revoada compose rollback --to ${to}`);
  }
  const known = found.history.lastRollback?.undo ?? 0;
  const check = async (signal = api.caller.signal): Promise<void> => {
    const own = api.withSignal(signal);
    // In this order, because a request ends after its commit.
    const isRunning = (await runningRollback(own)) !== undefined;
    if (isRunning || ((await findHistory(own)).history?.lastRollback?.undo ?? 0) > known)
      throw new FabricError("FACE_CONFLICT", "a rollback has begun meanwhile, so this command changes no more");
  };
  const { client } = api;
  const guarded: ClusterClient = {
    origin: client.origin,
    async call(path, call) {
      if (changesProject(path, call)) await check(call.signal);
      return client.call(path, call);
    },
    open: (path, call) => client.open(path, call),
    exec: (path, command, signal) => client.exec(path, command, signal),
  };
  return { ...found, api: new ProjectApi(guarded, api.namespace, api.caller), check };
}
