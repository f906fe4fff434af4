/** Has nodes pull images, and waits for them. */
import {
  type Clock,
  type ClusterNodes,
  FabricError,
  type ObjectCatalog,
  type ObjectWrite,
  type Random,
} from "@revoada/fabric";
import { ignore, sleep } from "@revoada/utils";
import { type ImageHold, imageHoldKind } from "../contract/image-hold.ts";
import { type ImageRequest, imageRequestsOf, requestKey, takesImageRequests } from "../contract/image-requests.ts";
import { resultOf } from "../core/images/availability.ts";
import { describeImage, type ImageNeed, noPullWarning } from "../core/images/needs.ts";
import { isSame } from "../helpers/canonical.ts";
import { controllerReference, objectOf, refOf, valueOf } from "../helpers/objects.ts";
import { timestamp } from "../helpers/time.ts";
import { uuidOf } from "../helpers/uuid.ts";
import type { Node, Secret } from "../types/core.ts";

const pollMs = 200;
const defaultTimeoutMs = 30 * 60_000;
/** The controllers pass a request on within a second for each 1,000 pods, or after a change of their leader. */
const relayMs = 60_000;
/** Half of what a node takes, because updates come first. */
const maxAtOnce = 100;

/** What {@link fetchImages} needs of a node that may write the whole catalog. */
export interface ImageHost {
  readonly objects: Pick<ObjectCatalog, "get" | "write">;
  readonly clock: Clock;
  readonly random: Random;
  /** With it, no pull waits for a node that is lost. */
  readonly nodes?: Pick<ClusterNodes, "list">;
}

/** The pulls of one restore or rollback. */
export interface FetchOrder {
  /** A name such as `restore` or `rollback-shop`. An order replaces what an interrupted one of this name has left. */
  readonly name: string;
  readonly needs: readonly ImageNeed[];
  /** Saved Secrets. Those that the needs name are tried as well as the present ones, and are in the cluster only during the pulls. */
  readonly secrets?: readonly Secret[] | undefined;
  /** Default: 30 minutes. */
  readonly timeoutMs?: number | undefined;
  /** Turns each failure into a warning. */
  readonly allowsMissing?: boolean | undefined;
  /** Gets each step, as a line for people. */
  readonly onStep?: ((step: string) => void) | undefined;
  readonly signal: AbortSignal;
}

/** The nodes keep the images until the disposal, which never rejects. */
export interface FetchedImages extends AsyncDisposable {
  readonly warnings: readonly string[];
}

/** A need, with the names of the nodes that are left to ask. It is settled once it has an `outcome`. */
interface Pull {
  readonly need: ImageNeed;
  readonly requests: readonly ImageRequest[];
  nodes: readonly string[];
  outcome?: { readonly failure?: string; readonly warning?: string; readonly isNodeLost?: boolean };
}

function copiesOfSecrets({ needs, secrets = [] }: FetchOrder, hold: ImageHold): ReadonlyMap<string, Secret> {
  const named = new Set(
    needs.flatMap(({ requests }) =>
      requests.flatMap((one) => (one.secrets ?? []).map((name) => `${one.namespace}/${name}`)),
    ),
  );
  const copies = new Map<string, Secret>();
  for (const secret of secrets) {
    const { namespace = "default", name } = secret.metadata;
    if (!named.has(`${namespace}/${name}`)) continue;
    const copy = `revoada-pull-${hold.metadata.uid?.slice(0, 8)}-${copies.size}`;
    // If the caller is killed, the copy goes with the hold.
    const metadata = { namespace, name: copy, ownerReferences: [controllerReference(hold)] };
    copies.set(`${namespace}/${name}`, { ...secret, metadata });
  }
  return copies;
}

function pullOf(need: ImageNeed, rollout: string, copies: ReadonlyMap<string, Secret>): Pull {
  const requests = need.requests.map((request) => {
    const { namespace, secrets = [] } = request;
    const saved = secrets.flatMap((name) => copies.get(`${namespace}/${name}`)?.metadata.name ?? []);
    return { ...request, rollout, ...(saved.length > 0 && { secrets: [...secrets, ...saved] }) };
  });
  const able = need.nodes.filter(takesImageRequests).map(({ metadata }) => metadata.name);
  const [first] = need.nodes;
  const outcome = first && able.length === 0 && { warning: noPullWarning(need, first) };
  return { need, requests, nodes: able, ...(outcome && { outcome }) };
}

/** Settles a pull, or moves on to its next node. Otherwise it returns the request that is still open. */
function advance(pull: Pull, node: Node): ImageRequest | undefined {
  const { need, requests } = pull;
  const lacks = requests.flatMap((request) => {
    const result = resultOf(node, request);
    return result === undefined || result.state === "present" ? [] : { request, ...result };
  });
  const lack = lacks.find(({ state }) => state === "failed") ?? lacks[0];
  const open = requests.find((request) => resultOf(node, request) === undefined);
  if (open !== undefined && lack?.state !== "failed") return open;
  if (lack === undefined) {
    pull.outcome = {};
    return undefined;
  }
  const text = `node ${node.metadata.name} cannot get the image ${describeImage(lack.request)} for ${need.program}: ${lack.message}`;
  const mayWorkLater = lack.state === "unknown" || (need.mayHaveLogin && lack.message.includes("denies access"));
  if (mayWorkLater) pull.outcome = { warning: text };
  else if (pull.nodes.length > 1) pull.nodes = pull.nodes.slice(1);
  else pull.outcome = { failure: text };
  return undefined;
}

/** Moves a pull on to its next node, or fails it. */
function leaveLostNode(pull: Pull, node: string, what: string): void {
  if (pull.nodes.length > 1) pull.nodes = pull.nodes.slice(1);
  else pull.outcome = { failure: `node ${node} was lost while it got ${what}`, isNodeLost: true };
}

function requestsByNode(pulls: readonly Pull[]): Readonly<Record<string, readonly ImageRequest[]>> {
  const asked = pulls.filter(({ nodes, outcome }) => nodes.length > 0 && outcome?.failure === undefined);
  const distinct = (some: readonly Pull[]): readonly ImageRequest[] => [
    ...new Map(some.flatMap(({ requests }) => requests).map((one) => [JSON.stringify(one), one])).values(),
  ];
  const fitting = (some: readonly Pull[]): readonly ImageRequest[] => {
    const all = distinct(some);
    // Settled pulls then make room. The node keeps their images like any that it has just pulled.
    return all.length <= maxAtOnce ? all : distinct(some.filter(({ outcome }) => !outcome)).slice(0, maxAtOnce);
  };
  return Object.fromEntries(
    Array.from(
      Map.groupBy(asked, ({ nodes }) => nodes[0] ?? ""),
      ([node, some]) => [node, fitting(some)],
    ),
  );
}

/** Resolves once each pull has an outcome, or the first has failed and that settles it. */
async function settle(
  { objects, clock, nodes: members }: ImageHost,
  order: FetchOrder,
  hold: ImageHold,
  pulls: readonly Pull[],
): Promise<void> {
  const { signal, timeoutMs = defaultTimeoutMs } = order;
  const startMs = clock.monotonicMs();
  let asked = hold.spec?.nodes;
  let askedMs = startMs;
  let lastStep: string | undefined;
  for (;;) {
    const steps: string[] = [];
    for (const [name, open] of Map.groupBy(
      pulls.filter(({ outcome }) => !outcome),
      ({ nodes }) => nodes[0] ?? "",
    )) {
      const stored = await objects.get({ kind: "Node", name }, { signal });
      const node = stored ? objectOf<Node>(stored) : ({ apiVersion: "v1", kind: "Node", metadata: { name } } as Node);
      const relayed = new Set(imageRequestsOf(node).map(requestKey));
      const unrelayed = new Set(asked?.[name]?.map(requestKey)).difference(relayed);
      const isLost = members?.list().some((one) => one.name === name && one.isAlive) === false;
      for (const pull of open) {
        const request = advance(pull, node);
        if (request === undefined) continue;
        const what = `the image ${describeImage(request)} for ${pull.need.program}`;
        if (isLost) leaveLostNode(pull, name, what);
        else if (unrelayed.has(requestKey(request)) && clock.monotonicMs() - askedMs > relayMs)
          pull.outcome = {
            failure: `the controllers have not asked node ${name} for ${what}`,
          };
        else if (clock.monotonicMs() - startMs > timeoutMs)
          pull.outcome = { failure: `node ${name} has not got ${what} within ${Math.round(timeoutMs / 1000)} s` };
        else steps.push(`getting the image ${describeImage(request)} on ${name}`);
      }
    }
    if (
      pulls.every(({ outcome }) => outcome) ||
      (!order.allowsMissing && pulls.some(({ outcome }) => outcome?.failure))
    )
      return;
    const nodes = requestsByNode(pulls);
    if (!isSame(nodes, asked)) {
      const value = valueOf({ ...hold, spec: { nodes } } as ImageHold);
      await objects.write({ expect: [], writes: [{ type: "put", ref: refOf(hold), value }] }, { signal });
      asked = nodes;
      askedMs = clock.monotonicMs();
    }
    if (steps[0] !== undefined && steps[0] !== lastStep) order.onStep?.(steps[0]);
    lastStep = steps[0];
    await sleep(pollMs, { clock, signal });
    signal.throwIfAborted();
  }
}

/**
 * Resolves once a node of each need has its images. A node that has them, or gets them from its peers, asks no registry. Rejects with
 * `RUNTIME_IMAGE_NOT_FOUND`, whose message names the node, the image and the cause. It is retryable if the node was lost.
 */
export async function fetchImages(host: ImageHost, order: FetchOrder): Promise<FetchedImages> {
  const { objects, clock, random } = host;
  const uid = uuidOf(random.bytes(16));
  const hold: ImageHold = {
    apiVersion: `${imageHoldKind.group}/v1`,
    kind: imageHoldKind.kind,
    metadata: { name: order.name, uid, creationTimestamp: timestamp(clock.wallMs()) },
  };
  const copies = copiesOfSecrets(order, hold);
  const pulls = order.needs.map((need) => pullOf(need, uid.slice(0, 8), copies));
  const write = (writes: readonly ObjectWrite[]) => objects.write({ expect: [], writes });
  const remove = async (some: Iterable<Secret | ImageHold>): Promise<void> => {
    for (const object of some)
      await write([{ type: "delete", ref: refOf(object) }]).catch(ignore("the controllers delete it later"));
  };
  const first: ImageHold = { ...hold, spec: { nodes: requestsByNode(pulls) } };
  try {
    await write([first, ...copies.values()].map((one) => ({ type: "put", ref: refOf(one), value: valueOf(one) })));
    await settle(host, order, first, pulls);
    const { failure, isNodeLost = false } = pulls.find(({ outcome }) => outcome?.failure)?.outcome ?? {};
    if (failure !== undefined && !order.allowsMissing)
      throw new FabricError("RUNTIME_IMAGE_NOT_FOUND", failure, { retryable: isNodeLost });
  } catch (error) {
    await remove([hold]);
    throw error;
  } finally {
    await remove(copies.values());
  }
  const warnings = new Set(pulls.flatMap(({ outcome }) => outcome?.failure ?? outcome?.warning ?? []));
  return { warnings: [...warnings], [Symbol.asyncDispose]: () => remove([hold]) };
}
