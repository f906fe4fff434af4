/** Finds the address at which a node starts, and waits while the machine lacks it. */
import { FabricError, type Logger } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { DataDirectory, startFormingControl } from "@revoada/host/internal";
import { sleep } from "@revoada/utils";
import type { NodeConfig } from "../config/node-config.ts";
import { type HostAddress, hostAddresses } from "../setup/host-address.ts";
import {
  addressOnLink,
  type AddressProblem,
  canBind,
  fixedAddressGone,
  fixedAddressOf,
  listenAt,
  noAddressOn,
  sentenceOf,
} from "./own-address.ts";

const pollMs = 250;

/** `listen` is undefined where the node's own default applies. */
type Found = { readonly listen: string | undefined } | { readonly problem: AddressProblem };

/** Where a node with these settings listens now. `previous` is where it did at its last start. */
export async function findListen(
  config: Pick<NodeConfig, "interface" | "listen">,
  previous: string | undefined,
  addresses: readonly HostAddress[] = hostAddresses(),
  isOwn: (address: string) => Promise<boolean> = canBind,
): Promise<Found> {
  const last = fixedAddressOf(previous);
  if (config.interface === undefined) {
    // An address that the node has never had is a mistake in the settings, and fails the start.
    if (previous === undefined || last === undefined || (config.listen ?? previous) !== previous || (await isOwn(last)))
      return { listen: config.listen };
    return { problem: fixedAddressGone(previous, addresses) };
  }
  const found = addressOnLink(config.interface, last, addresses);
  if (found !== undefined) return { listen: listenAt(found.address, config) };
  // A link without a carrier may still have its address. The node then runs its programs, as it would if the cable were pulled later.
  if (last !== undefined && (await isOwn(last))) return { listen: listenAt(last, config) };
  return { problem: noAddressOn(config.interface, addresses) };
}

/** Meanwhile the log and the control socket say what is missing. Rejects with `NODE_NO_ADDRESS` when the signal aborts. */
export async function awaitListen(
  config: NodeConfig,
  previous: string | undefined,
  { logger, signal }: { readonly logger: Logger; readonly signal: AbortSignal },
): Promise<string | undefined> {
  let found = await findListen(config, previous);
  if ("listen" in found) return found.listen;
  let reason = "";
  const refusal = (): FabricError =>
    new FabricError("NODE_NO_ADDRESS", `the node waits for its address, because ${reason}`, { retryable: true });
  await using data = await DataDirectory.open(config.dataDir);
  reason = sentenceOf(found.problem);
  logger.warn("waiting for the node's address", { reason });
  await using _control = await startFormingControl({ path: await data.chooseSocket(), logger, refusal });
  const clock = systemClock();
  while ("problem" in found) {
    if (sentenceOf(found.problem) !== reason) {
      reason = sentenceOf(found.problem);
      logger.warn("waiting for the node's address", { reason });
    }
    await sleep(pollMs, { clock, signal });
    if (signal.aborted) throw refusal();
    found = await findListen(config, previous);
  }
  return found.listen;
}
