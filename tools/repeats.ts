/** Which failures the gate may take for a race, and run once more. */
import { posix } from "node:path";

/** Their subject is that nothing is lost or held twice, so each failure counts. */
export const neverRepeated: readonly string[] = [
  "packages/cluster/**",
  "packages/*/{backup,catalog,consensus-raft,face-etcd,federation,formation,simulation,standby}/**",
  "packages/fabric/test/lock-directory.long.test.ts",
  "packages/pods/workload/test/process-runtime-hosts.long.test.ts",
  "apps/bench/test/torture/**",
  "apps/node/test/{restore,ways-back}.long.test.ts",
  "apps/node/test/processes/{divergence,forking,lease-reads,local-snapshots,power-cut,smoke}.long.test.ts",
  "apps/node/test/processes/{backup,backup-new-machines,content,encryption,standby-volumes,volume-move}.long.test.ts",
  "examples/{durable-cluster,federation,fenced-store,raft-alone}/**",
];

/** Other tests give such an assertion one of the first two as its message. The harness and the setup file write the third. */
const graveWords = /lost write|two holders|(logged|ignored) a defect/;

interface Failure {
  readonly message?: string;
  readonly cause?: unknown;
}

function isGrave({ message = "", cause }: Failure): boolean {
  return graveWords.test(message) || (typeof cause === "object" && cause !== null && isGrave(cause));
}

/** `file` is relative to the repository, and `errors` are all that its tests and hooks have thrown. */
export function mayRepeat(file: string, errors: readonly Failure[]): boolean {
  return errors.length > 0 && !errors.some(isGrave) && !neverRepeated.some((glob) => posix.matchesGlob(file, glob));
}
