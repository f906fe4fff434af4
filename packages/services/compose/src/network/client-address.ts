/**
 * Whether published ports see their clients' addresses. They do if the machine that has the project's address also runs the pods. A machine that
 * forwards to another has to put its own address in their place.
 */
import type { Context } from "../context.ts";
import type { Service } from "../project.ts";
import type { Storage } from "../storage/storage.ts";
import type { ClientAddressPlan, PublishedPort } from "../types.ts";
import { areTogether, isTied } from "./together.ts";

const setting = "keep-client-address";

/**
 * In the record's `network`. It is `wanted` until the ports first see their clients, `kept` from then on, or a key of {@link obstacles}. A project of
 * an earlier release has none.
 */
export const clientAddressKey: string = "client-address";

/** What only the cluster knows, once it has given the ports an address. */
export const obstacles: Readonly<Record<"shared" | "no-pool" | "public", string>> = {
  shared: `the pool had no address for this project alone. Add one with revoada address set, pass it with --address, and set x-revoada.${setting}: true`,
  "no-pool": `without a floating address, theirs would change with every update. Add a pool with revoada address set, then set x-revoada.${setting}: true`,
  public: `visitors may come in at another machine than the one that runs the services. Put them on one with a public address with --node NODE, then set x-revoada.${setting}: true`,
};

/** A mail server relays for private addresses, and bans by address. */
const mailPorts = new Set([25, 110, 143, 465, 587, 993, 995]);

export function isForMail({ protocol, published, target }: Omit<PublishedPort, "service">): boolean {
  return protocol === "TCP" && (mailPorts.has(published) || mailPorts.has(target));
}

export function unseenClients(why: string): string {
  return `see a private address instead of each client's: ${why}`;
}

export function unseenByMail(why: string): string {
  return `those for mail would see a private address instead of each client's, which a mail server trusts: ${why}`;
}

function whyUnwanted(state: string | undefined): string | undefined {
  if (state === "wanted" || state === "kept") return undefined;
  if (state === "shared" || state === "no-pool" || state === "public") return obstacles[state];
  return `an earlier release made this project. Set x-revoada.${setting} to true, or to false to end this warning`;
}

/** Undefined if the clients are not seen. `owners` are the services whose pods have published ports. Brings the record up to date. */
export function planClientAddress(
  context: Context,
  storage: Storage,
  owners: readonly Service[],
  isRequired: boolean,
): ClientAddressPlan | undefined {
  const { settings, record, report } = context;
  const state = record.network.get(clientAddressKey);
  const asked = settings.get(setting);
  if (asked === "false" && isRequired)
    return report.refuse("ports", unseenByMail(`remove x-revoada.${setting}: false`));
  if (asked === "false" && state === "kept") record.network.set(clientAddressKey, "wanted");
  if (asked === "false" || owners.length === 0) return undefined;
  const isPromised = asked === "true" || state === "kept";
  const unwanted = isPromised ? undefined : whyUnwanted(state);
  if (unwanted !== undefined && isRequired)
    return report.refuse("ports", unseenByMail(unwanted.replace(", or to false to end this warning", "")));
  if (unwanted !== undefined) return report.warn("ports", unseenClients(unwanted));
  if (!areTogether(context, storage, owners)) {
    const names = owners.map(({ name }) => name).join(", ");
    const why = `${names} may run on different machines. Put them on one with --node NODE`;
    if (isRequired) return report.refuse("ports", unseenByMail(why));
    if (!isPromised) return report.warn("ports", unseenClients(why));
    return report.refuse("ports", `would not see clients' addresses: ${why}, or set x-revoada.${setting}: false`);
  }
  record.network.set(clientAddressKey, "kept");
  return {
    isPromised,
    isTied: owners.some((owner) => isTied(context, storage, owner)),
    ...(isRequired && { isRequired }),
  };
}
