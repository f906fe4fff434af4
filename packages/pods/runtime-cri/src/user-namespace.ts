import { isUserNamespace } from "./core/sandbox-config.ts";
import { readIfPresent } from "./watchdog/cgroup.ts";

/** Whether this process is in a user namespace, as in an unprivileged LXC container. Its capabilities then stop short of the kernel's global settings. */
export function runsInUserNamespace(): boolean {
  return isUserNamespace(readIfPresent("/proc/self/uid_map"));
}
