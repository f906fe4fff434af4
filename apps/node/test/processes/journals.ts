import type { DebianGuest } from "@revoada/harness/machines";
import type { Logs } from "./logs.ts";

/** What the service has logged on each guest. For one that is off, the reason why it cannot be read. */
export async function journalsOf(guests: readonly DebianGuest[]): Promise<Logs> {
  const read = (guest: DebianGuest) => guest.run("journalctl -u revoada -o cat | tail -c 900000").catch(String);
  return Object.fromEntries(await Promise.all(guests.map(async (guest) => [guest.name, await read(guest)] as const)));
}
