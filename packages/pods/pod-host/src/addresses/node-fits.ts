/** Asks the nodes what they could hold, before a pool is set. Until there is one, they do not gossip that. */
import type { ClusterNode, NodeId, ServiceHost } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { ignore } from "@revoada/utils";
import { readAddressOffer } from "@revoada/workload/internal/objects";
import { programsKey } from "../keys.ts";
import type { AddressFit } from "../programs.ts";
import { addressFitCall, type FitAnswer } from "./calls.ts";
import type { NodeFit } from "./core/fit.ts";

const maxAsked = 32;

/** The members that only the check of a pool needs. Without them no node is asked. */
export type FitNode = Pick<ServiceHost, "nodes" | "service" | "signal"> &
  Partial<Pick<ServiceHost, "node" | "transport">>;

async function ownFit({ service }: FitNode): Promise<AddressFit | undefined> {
  const programs = service(programsKey);
  return programs === undefined ? { offer: "none", problem: "it runs no programs" } : programs.addressFit?.();
}

/** Answers another node. The check starts programs, so a worker cannot order it. */
export async function answerAddressFit(context: FitNode, peer: NodeId): Promise<FitAnswer> {
  const fit = isRestricted(context, peer) ? undefined : await ownFit(context);
  return fit ?? {};
}

function isRestricted({ nodes }: FitNode, id: NodeId): boolean {
  return nodes.formation().nodes.get(id)?.limitedTo !== undefined;
}

async function ask(context: FitNode, { id }: ClusterNode): Promise<FitAnswer | undefined> {
  const { node, nodes, transport, signal } = context;
  if (id === node?.id) return ownFit(context);
  if (node === undefined || transport === undefined) return undefined;
  // The callers of `setAddresses` need bring no clock, and a call of another node reads none.
  return addressFitCall.ask({ node, nodes, transport, signal, clock: systemClock() }, id);
}

/** A worker may have written the text, and it reaches the operator's terminal. */
function printable(text: string | undefined): string | undefined {
  return text?.replaceAll(/[^ -~]/g, " ").slice(0, 512);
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
        offer: readAddressOffer(printable(answer?.offer)),
        problem: printable(answer?.problem),
        forwardingProblem: printable(answer?.forwardingProblem),
      };
    });
  return Promise.all(fits);
}
