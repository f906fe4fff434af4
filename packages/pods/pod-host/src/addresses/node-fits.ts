/** Asks the nodes what they could hold, before a pool is set. Until there is one, they do not gossip that. */
import type { ClusterNode, NodeId, ServiceHost } from "@revoada/fabric";
import { fieldOf, ignore } from "@revoada/utils";
import { readAddressOffer } from "@revoada/workload/internal/objects";
import { addressFitProtocol, programsKey } from "../keys.ts";
import type { AddressFit } from "../programs.ts";
import type { NodeFit } from "./core/fit.ts";

const askTimeoutMs = 5_000;
const maxAsked = 32;

/** The members that only the check of a pool needs. Without them no node is asked. */
export type FitNode = Pick<ServiceHost, "nodes" | "service"> & Partial<Pick<ServiceHost, "node" | "transport">>;

async function ownFit({ service }: FitNode): Promise<AddressFit | undefined> {
  const programs = service(programsKey);
  return programs === undefined ? { offer: "none", problem: "it runs no programs" } : programs.addressFit?.();
}

/** Answers another node. The check starts programs, so a worker cannot order it. */
export async function answerAddressFit(context: FitNode, peer: NodeId): Promise<Uint8Array> {
  const fit = isRestricted(context, peer) ? undefined : await ownFit(context);
  return Buffer.from(JSON.stringify(fit ?? {}));
}

function isRestricted({ nodes }: FitNode, id: NodeId): boolean {
  return nodes.formation().nodes.get(id)?.limitedTo !== undefined;
}

async function ask(context: FitNode, { id }: ClusterNode): Promise<unknown> {
  if (id === context.node?.id) return ownFit(context);
  const answer = await context.transport?.request(id, addressFitProtocol, new Uint8Array(), {
    timeoutMs: askTimeoutMs,
  });
  return answer && JSON.parse(Buffer.from(answer).toString());
}

function textOf(answer: unknown, name: keyof AddressFit): string | undefined {
  const value = fieldOf(answer, name);
  return typeof value === "string" ? value.replaceAll(/[^ -~]/g, " ").slice(0, 512) : undefined;
}

/** The live nodes, with the answers of the first few. Workers come last. */
export function askNodeFits(context: FitNode): Promise<readonly NodeFit[]> {
  const rankOf = ({ id }: ClusterNode): number => Number(isRestricted(context, id));
  const alive = context.nodes.list().filter(({ isAlive }) => isAlive);
  const fits = alive
    .toSorted((one, other) => rankOf(one) - rankOf(other))
    .map(async (node, index): Promise<NodeFit> => {
      const answer = index < maxAsked ? await ask(context, node).catch(ignore("it counts as not known")) : undefined;
      return {
        name: node.name,
        isRestricted: isRestricted(context, node.id),
        offer: readAddressOffer(textOf(answer, "offer")),
        problem: textOf(answer, "problem"),
        forwardingProblem: textOf(answer, "forwardingProblem"),
      };
    });
  return Promise.all(fits);
}
