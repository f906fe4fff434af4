import {
  anonymous,
  authenticatedGroup,
  type Authorizer,
  describeDenial,
  type ResourceAttributes,
  serviceAccountOf,
  serviceAccountUser,
  unauthenticatedGroup,
  type User,
} from "@revoada/workload/internal/controller";
import type { Exchange } from "../http/exchange.ts";
import { badRequest, forbiddenStatus } from "../api/status.ts";

const extraPrefix = "impersonate-extra-";

interface Wanted {
  readonly user: User;
  readonly rights: readonly Omit<ResourceAttributes, "type" | "verb">[];
}

function headerValues(exchange: Exchange, name: string): readonly string[] {
  // Node joins repeated headers with commas, which a group name may contain.
  const raw = exchange.request.rawHeaders;
  const values: string[] = [];
  for (let index = 0; index + 1 < raw.length; index += 2)
    if ((raw[index] as string).toLowerCase() === name) values.push(raw[index + 1] as string);
  return values;
}

function wantedUser(exchange: Exchange): Wanted | undefined {
  const [name] = headerValues(exchange, "impersonate-user");
  const groups = headerValues(exchange, "impersonate-group");
  const [uid] = headerValues(exchange, "impersonate-uid");
  const extras = Object.keys(exchange.request.headers).filter((header) => header.startsWith(extraPrefix));
  if (name === undefined || name === "") {
    if (groups.length === 0 && uid === undefined && extras.length === 0) return undefined;
    throw badRequest("requested impersonation of groups, a uid or extra fields without impersonating a user");
  }
  const extra: Record<string, readonly string[]> = {};
  const authentication = "authentication.k8s.io";
  const none = { subresource: "", namespace: "" };
  const account = serviceAccountOf(name);
  const rights: Wanted["rights"][number][] = [
    account === undefined
      ? { ...none, group: "", resource: "users", name }
      : { ...none, group: "", resource: "serviceaccounts", namespace: account.namespace, name: account.name },
    ...groups.map((group) => ({ ...none, group: "", resource: "groups", name: group })),
  ];
  if (uid !== undefined) rights.push({ ...none, group: authentication, resource: "uids", name: uid });
  for (const header of extras) {
    const key = decodeURIComponent(header.slice(extraPrefix.length));
    extra[key] = headerValues(exchange, header);
    for (const value of extra[key])
      rights.push({ ...none, group: authentication, resource: "userextras", subresource: key, name: value });
  }
  const own = account === undefined ? [] : serviceAccountUser(account.namespace, account.name).groups;
  const all = new Set(groups.length === 0 ? own : groups);
  if (name === anonymous.name) all.add(unauthenticatedGroup);
  else if (!all.has(unauthenticatedGroup)) all.add(authenticatedGroup);
  return { user: { name, groups: [...all], ...(uid === undefined ? {} : { uid }), extra }, rights };
}

/** The user that the Impersonate-* headers name, if any. Throws a 403 if the caller may not impersonate that user. */
export function impersonated(exchange: Exchange, authorizer: Authorizer): User | undefined {
  if (!Object.keys(exchange.request.headers).some((header) => header.startsWith("impersonate-"))) return undefined;
  const wanted = wantedUser(exchange);
  if (wanted === undefined) return undefined;
  const caller = exchange.user;
  for (const right of wanted.rights) {
    const attributes: ResourceAttributes = { type: "resource", verb: "impersonate", ...right };
    if (authorizer.isAllowed(caller, attributes)) continue;
    const { info } = exchange;
    const about = info.type === "resource" ? info : { group: "", resource: "", name: "" };
    throw forbiddenStatus(about, about.name, describeDenial(caller, attributes));
  }
  return wanted.user;
}
