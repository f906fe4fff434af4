import { capabilityName } from "@revoada/workload/internal/controller";
import type { DriverConfig } from "./driver-config.ts";

/** Nomad's default capabilities, which are also all that its default `allow_caps` lets a task add: Docker's without `NET_RAW`. */
export const defaultCapabilities: readonly string[] =
  "AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT".split(
    " ",
  );

/** The capabilities of an `exec` or `docker` task. `cap_add` overrides `cap_drop`. */
export function capabilitiesOf({ cap_add, cap_drop }: DriverConfig): readonly string[] {
  const added = new Set(cap_add.map(capabilityName));
  const dropped = new Set(cap_drop.map(capabilityName));
  return defaultCapabilities.filter((name) => added.has(name) || !(dropped.has(name) || dropped.has("ALL")));
}
