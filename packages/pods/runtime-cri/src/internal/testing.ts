/** What the harness's machines, and the tests that run on them, need of this package. Any release may change it. */
export { CriClient } from "../cri/client.ts";
export { ExecSessions } from "../exec-sessions.ts";
export { cgroupOf, ownerOf, removeCgroups } from "../owner.ts";
export { stageMounts, unstageMounts } from "../staged-mounts.ts";
export { readIfPresent, unifiedGroupOf } from "../watchdog/cgroup.ts";
