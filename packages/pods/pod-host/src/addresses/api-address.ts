import type { ServiceHost } from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import { knock } from "./knock.ts";
import { type AddressNode, listAddresses } from "./orders.ts";

/** Covers the probes before the first use of an address. */
const waitMs = 8_000;

/** Waits for an API to answer at the floating address, and resolves with the reason if it does not. */
export async function whyApiIsSilent(
  context: AddressNode & Pick<ServiceHost, "clock">,
  address: string,
  port: number,
): Promise<string | undefined> {
  const untilMs = context.clock.monotonicMs() + waitMs;
  for (; ; await sleep(200, context)) {
    const { holder, problem } = (await listAddresses(context)).addresses.find((one) => one.address === address) ?? {};
    if (holder !== undefined && (await knock({ host: address, port })) === "accepted") return undefined;
    if (context.clock.monotonicMs() >= untilMs || context.signal.aborted)
      return problem ?? `port ${port} does not answer`;
  }
}
