import { type ClusterNode, FabricError, InvalidValueError, type NodeId, type TokenRecord } from "@revoada/fabric";
import { NodeRestrictedError, UnknownIdError } from "@revoada/fabric/internal";
import type { ClusterMember, ClusterOperations } from "@revoada/formation";
import type { CommandRegistry } from "@revoada/service-kit/internal";
import { defaultMembershipTimeoutMs } from "../defaults.ts";
import { listNodes } from "../faces/cluster-nodes.ts";
import type { NodeServices } from "../node-services.ts";
import * as methods from "./methods.ts";
import type { ShiftReport, TokenLine } from "./reports.ts";

interface OperatorHost {
  readonly cluster: ClusterMember;
  readonly services: Pick<NodeServices, "hasRuntime">;
  readonly wallMs: () => number;
}

/** The fewest characters that an id may be shortened to. */
const shortestPrefix = 4;
const shiftTimeoutMs = 20_000;

/** Resolves a full id or a unique prefix. */
function resolveId(what: string, given: unknown, ids: Iterable<string>): string {
  if (typeof given !== "string" || !/^[0-9a-f]+$/.test(given) || given.length < shortestPrefix) {
    throw new InvalidValueError(what, given, `an id, or at least ${shortestPrefix} hex characters that it begins with`);
  }
  const found = [...ids].filter((id) => id.startsWith(given));
  const [only] = found;
  if (only === undefined) throw new UnknownIdError(what, given);
  if (found.length > 1)
    throw new FabricError(
      "NODE_AMBIGUOUS_ID",
      `${found.length} ${what}s have ids that begin with ${given}: use a longer prefix`,
    );
  return only;
}

/** Resolves a node name, id or id prefix. */
export function resolveNode(
  given: unknown,
  ids: Iterable<string>,
  members: readonly Pick<ClusterNode, "id" | "name">[],
): NodeId {
  const named = members.find(({ name }) => name === given);
  if (named !== undefined) return named.id;
  if (typeof given === "string" && /^[0-9a-f]{4,}$/.test(given)) return resolveId("node", given, ids) as NodeId;
  throw new InvalidValueError(
    "node",
    given,
    `the name of a node, its id, or at least ${shortestPrefix} characters of that`,
  );
}

function lineOf(record: TokenRecord, nowMs: number): TokenLine {
  const { tokenId, usesLeft, expiresMs, label, limitedTo, fullRights } = record;
  const state = usesLeft < 1 ? "used up" : nowMs >= expiresMs ? "expired" : "good";
  const role = limitedTo ?? "master";
  const optional = { ...(label === undefined ? {} : { label }), ...(fullRights === true ? { fullRights } : {}) };
  return { id: tokenId, state, usesLeft, expiresMs, role, ...optional };
}

/** The leader refuses these requests from a node with a role limit in any case. This says why. */
export function requireUnlimited(cluster: ClusterOperations, action: string): void {
  if (cluster.formation().nodes.get(cluster.gossip().view().self)?.limitedTo !== undefined)
    throw new NodeRestrictedError(action);
}

/** Registers the control methods for tokens and membership. `wallMs` is used for display only. */
export function registerOperatorControl(commands: CommandRegistry, { cluster, services, wallMs }: OperatorHost): void {
  commands.answer(methods.listTokens, async (_input, signal) => {
    const nowMs = wallMs();
    return { tokens: (await cluster.tokens({ signal })).map((record) => lineOf(record, nowMs)) };
  });
  commands.answer(methods.revokeToken, async ({ id }, signal) => {
    const ids = (await cluster.tokens({ signal })).map(({ tokenId }) => tokenId);
    const revoked = resolveId("token", id, ids);
    await cluster.revokeToken(revoked, { signal });
    return { revoked };
  });
  commands.answer(methods.removeNode, async ({ node: given, timeoutMs = defaultMembershipTimeoutMs }) => {
    const { nodes, tombstones } = cluster.formation();
    const removed = resolveNode(given, new Set([...nodes.keys(), ...tombstones]), membersOf(cluster));
    const mayStillRun = await mayRunUnseen({ cluster, services }, removed);
    await cluster.remove(removed, { timeoutMs });
    return { removed, ...(mayStillRun ? { mayStillRun } : {}) };
  });
  commands.answer(methods.restrictNodes, ({ nodes }, signal) => restrict(cluster, nodes, signal));
  commands.answer(methods.proposeShift, (order) => propose(cluster, order));
}

async function restrict(
  cluster: ClusterMember,
  given: readonly string[] | "all",
  signal: AbortSignal,
): Promise<{ readonly restricted: readonly string[] }> {
  const { nodes } = cluster.formation();
  const members = membersOf(cluster);
  const ids =
    given === "all"
      ? [...nodes].flatMap(([id, { limitedTo }]) => (limitedTo === undefined ? [] : [id]))
      : [...new Set(given.map((one) => resolveNode(one, nodes.keys(), members)))];
  await cluster.rights().restrict(ids, signal);
  return { restricted: ids.map((id) => members.find((member) => member.id === id)?.name ?? id).toSorted() };
}

/** True for a node that has a runtime and does not answer. It does not learn of its removal, so its programs go on. */
async function mayRunUnseen({ cluster, services }: Omit<OperatorHost, "wallMs">, node: NodeId): Promise<boolean> {
  const silent = membersOf(cluster).find(({ id, isAlive }) => id === node && !isAlive);
  return silent !== undefined && services.hasRuntime(silent.name);
}

/** The members with their names. */
export function membersOf(cluster: ClusterMember): readonly ClusterNode[] {
  const membership = cluster.gossip();
  const names = cluster.names();
  return listNodes(cluster.formation(), membership.view(), names);
}

async function propose(
  cluster: ClusterMember,
  { verb, node: given, role, dryRun = false }: methods.ShiftOrder,
): Promise<ShiftReport> {
  const takesRole = verb === "promote" || verb === "reassign";
  if (takesRole !== (role !== undefined))
    throw new InvalidValueError("shift.role", role, takesRole ? `a role to ${verb} to` : `no role with ${verb}`);
  const node = resolveNode(given, cluster.formation().nodes.keys(), membersOf(cluster));
  const order = { verb, node, dryRun, ...(role === undefined ? {} : { role }) };
  return { node, dryRun, ...(await cluster.shift(order, { timeoutMs: shiftTimeoutMs })) };
}
