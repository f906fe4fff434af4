import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "@revoada/utils";
import { uuidOf } from "@revoada/workload/internal/controller";
import { denied } from "../acl/authorize.ts";
import { parseRules } from "../acl/policy.ts";
import { type Decoder, flag, integer, list, omit, optional, pick, struct, text, texts } from "../decode.ts";
import { errorList, fail, quote } from "../errors.ts";
import { blocking, page } from "../http/query.ts";
import type { Api, Handler, Request, Routes } from "../http/request.ts";
import { digest, isUuid } from "../names.ts";
import { type AclPolicy, type AclRole, type AclToken, atIndex, newRecord } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { onlyRow } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { formatDuration, isoTime, parseDuration, toMs } from "../time.ts";
import { withHash } from "./views.ts";

const namePattern = /^[a-zA-Z0-9-]{1,128}$/;

function bootstrapFile({ context }: Api): string {
  return join(context.node.directory, "bootstrap-token");
}

/** Writes the secret that `nomad acl bootstrap` must present, so that only the node's user can claim the cluster. */
export function prepareBootstrap(api: Api): void {
  if (api.store.state.get("bootstrap", onlyRow) === undefined && !existsSync(bootstrapFile(api)))
    writeFileSync(bootstrapFile(api), `${uuidOf(api.context.random.bytes(16))}\n`, { mode: 0o600, flush: true });
}

function newToken(tx: Transaction): AclToken {
  return {
    AccessorID: tx.uuid(),
    SecretID: tx.uuid(),
    Name: "",
    Type: "client",
    Policies: [],
    Roles: [],
    Global: false,
    CreateTime: isoTime(tx.nowMs),
    ExpirationTime: null,
    ExpirationTTL: "",
    ...newRecord,
  };
}

async function bootstrap(request: Request): Promise<object> {
  const SecretID = request.hasBody ? request.body({ BootstrapSecret: text }).BootstrapSecret.trim() : "";
  const file = bootstrapFile(request.api);
  const { result, index } = await request.commit("", (tx) => {
    const done = tx.get("bootstrap", onlyRow);
    if (done !== undefined) fail(400, `ACL bootstrap already done (reset index: ${done.CreateIndex})`);
    prepareBootstrap(request.api);
    if (!isUuid(SecretID) || digest(SecretID) !== digest(readFileSync(file, "utf8").trim()))
      fail(403, `Permission denied: run "nomad acl bootstrap ${file}" on the node`);
    tx.put("bootstrap", newRecord);
    return tx.put("tokens", { ...newToken(tx), SecretID, Name: "Bootstrap Token", Type: "management", Global: true });
  });
  rmSync(file, { force: true });
  return withHash(atIndex(result, index));
}

function deleteFrom(table: "tokens" | "policies" | "roles", whenMissing?: (id: string) => never): Handler {
  return async (request) => {
    request.rights.requireManagement();
    await request.commit("", (tx) =>
      tx.get(table, request.id) === undefined ? whenMissing?.(request.id) : tx.delete(table, request.id),
    );
  };
}

const duration: Decoder<number> = (value, path) =>
  typeof value === "string"
    ? (parseDuration(value || "0") ?? fail(400, `${path}: invalid duration ${quote(value)}`))
    : integer(value, path);

async function putToken(request: Request): Promise<object> {
  request.rights.requireManagement();
  const given = request.body({
    AccessorID: text,
    Name: text,
    Type: text,
    Policies: texts,
    Roles: list(struct({ ID: text, Name: text })),
    Global: flag,
    ExpirationTTL: duration,
    ExpirationTime: text,
  });
  const invalid = (reason: string): never => fail(400, `token 0 invalid: ${errorList([reason])}`);
  const isLinked = given.Policies.length + given.Roles.length > 0;
  if (request.id !== "" && request.id !== given.AccessorID) fail(400, "ACL token accessor does not match request path");
  if (given.Type !== "client" && given.Type !== "management") invalid("token type must be client or management");
  if (given.Type === "client" && !isLinked) invalid("client token missing policies or roles");
  if (given.Type === "management" && isLinked) invalid("management token cannot be associated with policies or roles");
  const { result, index } = await request.commit("", (tx) => {
    const Roles = given.Roles.map(({ ID, Name }) =>
      pick(
        tx.all("roles").find((role) => (ID === "" ? role.Name === Name : role.ID === ID)) ??
          fail(400, `cannot find role ${ID || Name}`),
        "ID",
        "Name",
      ),
    );
    const fields = { ...pick(given, "Name", "Type", "Policies"), Roles };
    if (given.AccessorID !== "")
      return tx.patch(
        "tokens",
        tx.get("tokens", given.AccessorID) ?? fail(404, `cannot find token ${given.AccessorID}`),
        fields,
      );
    const token = { ...newToken(tx), ...fields, Global: given.Global };
    if (given.ExpirationTTL === 0 && given.ExpirationTime === "") return tx.put("tokens", token);
    const expiresMs =
      given.ExpirationTime === "" ? tx.nowMs + toMs(given.ExpirationTTL) : Date.parse(given.ExpirationTime);
    if (Number.isNaN(expiresMs) || expiresMs <= tx.nowMs) invalid("expiration time cannot be before create time");
    return tx.put("tokens", {
      ...token,
      ExpirationTime: isoTime(expiresMs),
      ExpirationTTL: formatDuration(given.ExpirationTTL),
    });
  });
  return withHash(atIndex(result, index));
}

async function putPolicy(request: Request): Promise<void> {
  request.rights.requireManagement();
  const given = request.body({
    Name: text,
    Description: text,
    Rules: text,
    JobACL: optional(struct({ Namespace: text, JobID: text, Group: text, Task: text })),
  });
  const invalid = (reason: string): never => fail(400, `policy 0 invalid: ${errorList([reason])}`);
  if (given.Name !== request.id) fail(400, "ACL policy name does not match request path");
  if (!namePattern.test(given.Name)) invalid(`invalid name '${given.Name}'`);
  try {
    request.budget.run(() => parseRules(given.Rules));
  } catch (error) {
    invalid(`failed to parse rules: ${messageOf(error)}`);
  }
  await request.commit("", (tx) => tx.patch("policies", { ...given, ...newRecord }, given));
}

async function putRole(request: Request): Promise<object> {
  request.rights.requireManagement();
  const { ID, ...given } = request.body({
    ID: text,
    Name: text,
    Description: text,
    Policies: list(struct({ Name: text })),
  });
  if (request.id !== "" && request.id !== ID) fail(400, "ACL role ID does not match request path");
  if (!namePattern.test(given.Name)) fail(400, `role 0 invalid: ${errorList([`invalid name '${given.Name}'`])}`);
  if (given.Policies.length === 0)
    fail(400, `role 0 invalid: ${errorList(["at least one policy should be specified"])}`);
  const { result, index } = await request.commit("", (tx) => {
    for (const { Name } of given.Policies)
      if (tx.get("policies", Name) === undefined) fail(400, `cannot find policy ${Name}`);
    if (tx.all("roles").some((role) => role.Name === given.Name && role.ID !== ID))
      fail(400, `role with name ${given.Name} already exists`);
    const role =
      ID === "" ? { ID: tx.uuid(), ...newRecord } : (tx.get("roles", ID) ?? fail(400, `cannot find role ${ID}`));
    return tx.put("roles", { ...role, ...given });
  });
  return withHash(atIndex(result, index));
}

// A client token sees only its own policies and roles.
function visiblePolicies({ rights }: Request, state: State): readonly AclPolicy[] {
  return state.all("policies").filter((policy) => rights.isManagement || rights.policies.includes(policy));
}

function visibleRoles({ rights }: Request, state: State): readonly AclRole[] {
  return state
    .all("roles")
    .filter((role) => rights.isManagement || rights.token?.Roles.some(({ ID }) => ID === role.ID));
}

function notFound({ rights }: Request, noun: string): never {
  return rights.isManagement ? fail(404, `ACL ${noun} not found`) : denied();
}

function readRole(field: "ID" | "Name"): Handler {
  return blocking((request, state) =>
    withHash(visibleRoles(request, state).find((role) => role[field] === request.id) ?? notFound(request, "role")),
  );
}

export const aclRoutes: Routes = {
  "PUT /v1/acl/bootstrap": bootstrap,
  "GET /v1/acl/tokens": blocking((request, state) => {
    request.rights.requireManagement();
    const tokens = state
      .all("tokens")
      .filter(({ Global }) => Global || !request.flag("global"))
      .map((token) => omit(token, "SecretID"));
    return page(request, tokens, { name: ({ AccessorID }) => AccessorID, view: withHash });
  }),
  "GET /v1/acl/token/self": blocking(({ rights }, state) =>
    withHash(state.get("tokens", rights.token?.AccessorID ?? "") ?? denied()),
  ),
  "GET /v1/acl/token/*": blocking((request, state) => {
    if (request.rights.token?.AccessorID !== request.id) request.rights.requireManagement();
    return withHash(state.get("tokens", request.id) ?? notFound(request, "token"));
  }),
  "PUT /v1/acl/token": putToken,
  "PUT /v1/acl/token/*": putToken,
  "DELETE /v1/acl/token/*": deleteFrom("tokens", (id) => fail(400, `Cannot delete nonexistent tokens: ${id}`)),
  "GET /v1/acl/policies": blocking((request, state) =>
    page(request, visiblePolicies(request, state), {
      name: ({ Name }) => Name,
      view: (policy) => ({ ...withHash(policy), Rules: undefined }),
    }),
  ),
  "GET /v1/acl/policy/*": blocking((request, state) =>
    withHash(visiblePolicies(request, state).find(({ Name }) => Name === request.id) ?? notFound(request, "policy")),
  ),
  "PUT /v1/acl/policy/*": putPolicy,
  "DELETE /v1/acl/policy/*": deleteFrom("policies"),
  "GET /v1/acl/roles": blocking((request, state) =>
    page(request, visibleRoles(request, state), { name: ({ ID }) => ID, view: withHash }),
  ),
  "GET /v1/acl/role/*": readRole("ID"),
  "GET /v1/acl/role/name/*": readRole("Name"),
  "PUT /v1/acl/role": putRole,
  "PUT /v1/acl/role/*": putRole,
  "DELETE /v1/acl/role/*": deleteFrom("roles", () => fail(404, "ACL role not found")),
};
