/** The cluster's app check, from this machine. It connects to the given address, because the name may not lead to the cluster yet. */
import { type Answer, type Outcome, send, type Target, visit } from "@revoada/apps/internal";
import { ignore, isPublicIpv4 } from "@revoada/utils";

export interface Visit extends Omit<Target, "isTls"> {
  readonly port: number;
  /** What the app answers when it is asked without the controller, if that is known. */
  readonly own: Answer | undefined;
}

/** `why` is a fault or a doubt, with a remedy for this machine's user. */
export type Visited = { readonly type: "answers" } | { readonly type: "fails" | "unknown"; readonly why: string };

function remedyFor({ fault, answer }: Extract<Outcome, { type: "fails" }>): string {
  if (answer?.status === 502)
    return ". One cause is an app that listens only on 127.0.0.1. For others, see: revoada compose logs";
  if (fault.link === "pod") return ". See why with: revoada compose logs";
  return answer === undefined ? ". If only other machines can reach it, add --skip-host-check" : "";
}

export async function visitHost({ port, own, ...target }: Visit, signal: AbortSignal): Promise<Visited> {
  const outcome = await visit(
    { ...target, isTls: true },
    {
      askProxy: (request) =>
        send({ ...request, port }, { signal }).catch(ignore("a request that cannot be sent leaves a doubt")),
      askProgram: async () => own,
      nowMs: Date.now(),
    },
  );
  signal.throwIfAborted();
  return outcome.type === "fails" ? { type: "fails", why: outcome.fault.message + remedyFor(outcome) } : outcome;
}

/** Why some visitors may fail although an address answers: a public one has a DNS record of its own. `visits` are in the order of `addresses`. */
export function whyPartial(addresses: readonly string[], visits: readonly Visited[]): string | undefined {
  for (const [index, visited] of visits.entries()) {
    const address = addresses[index] ?? "";
    if (visited.type !== "answers" && isPublicIpv4(address))
      return `some visitors may fail, at ${address}: ${visited.why}`;
  }
  return undefined;
}
