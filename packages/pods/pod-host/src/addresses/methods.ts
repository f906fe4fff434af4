/** The methods behind `revoada address`, for the daemon and the command line. */
import { type Command, defineCommand } from "@revoada/service-kit";
import type { AddressOrder, AddressReport } from "./report.ts";

export const addressList: Command<void, AddressReport> = defineCommand({ name: "address.list" });

/** `setAddresses` checks the order, because programs also call that directly. */
export const addressSet: Command<AddressOrder, AddressReport, unknown> = defineCommand<
  AddressOrder,
  AddressReport,
  unknown
>({
  name: "address.set",
  input: (v) => v.unknown(),
});
