import { omit, textMap } from "../decode.ts";
import { fail, quote } from "../errors.ts";
import { blocking, page } from "../http/query.ts";
import type { Request, Routes } from "../http/request.ts";
import { isDnsLabel, scoped } from "../names.ts";
import { atIndex, commitIndex, newRecord, type Variable } from "../state/records.ts";
import type { State } from "../state/state.ts";
import type { Transaction } from "../state/transaction.ts";

const maxBytes = 65_536;

function keyOf({ rights, namespace, id }: Request, capability: string): string {
  rights.require(capability, "variables", namespace, id || fail(400, "missing variable path"));
  return scoped(namespace, id);
}

/** The variables that the caller may list, without their items. */
export function listableVariables({ rights, namespace }: Request, state: State): readonly Omit<Variable, "Items">[] {
  return state
    .all("variables")
    .filter(
      ({ Namespace, Path }) => [Namespace, "*"].includes(namespace) && rights.may("list", "variables", Namespace, Path),
    )
    .map((variable) => omit(variable, "Items"));
}

/** A caller that may only write does not get the items back. */
function visible({ rights }: Request, variable: Variable): object {
  return rights.may("read", "variables", variable.Namespace, variable.Path) ? variable : omit(variable, "Items");
}

/** Returns the current variable. Throws a 409 that contains it if `cas` names another index. */
function compared(request: Request, tx: Transaction, key: string): Variable | undefined {
  const current = tx.get("variables", key);
  const expected = request.number("cas", "can not parse cas: strconv.ParseUint");
  if (expected === undefined || expected === (current?.ModifyIndex ?? 0)) return current;
  const missing = {
    Namespace: request.namespace,
    Path: request.id,
    Items: null,
    CreateIndex: 0,
    ModifyIndex: 0,
    CreateTime: 0,
    ModifyTime: 0,
  };
  request.response.setHeader("X-Nomad-Index", current?.ModifyIndex ?? tx.revision);
  return fail(409, JSON.stringify(current === undefined ? missing : visible(request, current)));
}

function checkLocation(namespace: string, path: string): void {
  if (namespace === "*") fail(500, 'can not target wildcard ("*")namespace');
  if (!isDnsLabel(namespace)) fail(500, `invalid namespace ${quote(namespace)}`);
  if (!/^[\w~/-]{1,128}$/.test(path)) fail(500, `invalid path ${quote(path)}`);
  if (path === "nomad")
    fail(
      500,
      '"nomad" is a reserved top-level directory path, but you may write variables to "nomad/jobs", "nomad/job-templates", or below',
    );
  if (path.startsWith("nomad/") && !/^nomad\/(jobs($|\/)|job-templates\/)/.test(path))
    fail(
      500,
      'only paths at "nomad/jobs" or "nomad/job-templates" and below are valid paths under the top-level "nomad" directory',
    );
}

async function put(request: Request): Promise<object> {
  const key = keyOf(request, "write");
  if ([...request.query.keys()].some((name) => name.startsWith("lock-"))) fail(501, "variable locks are not supported");
  const { Items } = request.body({ Items: textMap });
  if (Object.keys(Items).length === 0) fail(400, "variable missing required Items object");
  if (Buffer.byteLength(Object.entries(Items).flat().join("")) > maxBytes)
    fail(500, "variables are limited to 64KiB in total size");
  checkLocation(request.namespace, request.id);
  const { result, index } = await request.commit("", (tx) => {
    const current = compared(request, tx, key) ?? {
      Namespace: request.namespace,
      Path: request.id,
      CreateTime: tx.nowNs,
      ModifyTime: tx.nowNs,
      ...newRecord,
    };
    return tx.put("variables", { ...current, Items, ModifyIndex: commitIndex });
  });
  return visible(request, atIndex(result, index));
}

async function remove(request: Request): Promise<void> {
  const key = keyOf(request, "destroy");
  await request.commit("", (tx) => compared(request, tx, key) && tx.delete("variables", key));
  request.response.statusCode = 204;
}

export const variableRoutes: Routes = {
  "GET /v1/vars": blocking((request, state) =>
    page(request, listableVariables(request, state), {
      name: ({ Path }) => Path,
      token: ({ Namespace, Path }) => `${Namespace}.${Path}`,
    }),
  ),
  "GET /v1/var/*": blocking(
    (request, state) => state.get("variables", keyOf(request, "read")) ?? fail(404, "variable not found"),
  ),
  "PUT /v1/var/*": put,
  "DELETE /v1/var/*": remove,
};
