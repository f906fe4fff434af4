import { healthChecksKey, type NodeService, type ServiceInstance, type ServiceProblem } from "@revoada/fabric";
import type { CoreContext } from "../service.ts";

function problemsOf({ cluster, access, serviceProblems }: CoreContext): readonly ServiceProblem[] {
  if (!cluster.isRunning()) return [];
  const { reason, states } = cluster.health();
  const broken = cluster.check();
  const failing = (subject: string, message: string | undefined): readonly ServiceProblem[] =>
    message === undefined ? [] : [{ subject, message, failsHealth: true }];
  return [
    ...failing(
      broken?.name === "disk-space" ? "disk" : "cluster",
      broken?.message ?? (states.failed === 0 ? reason : undefined),
    ),
    ...access.certificateProblems().flatMap((message) => failing("certificate", message)),
    // The incident of a lost voter says the same.
    ...serviceProblems().filter(({ subject }) => subject !== "voter"),
  ];
}

function create(): ServiceInstance<CoreContext> {
  let context: CoreContext | undefined;
  return {
    start: (host) => void (context = host),
    offers: [
      healthChecksKey.offer({
        problems: () => (context === undefined ? [] : problemsOf(context)),
        credentials: async () =>
          (await context?.access.credentials.list())?.filter(({ state }) => state !== "revoked") ?? [],
      }),
    ],
  };
}

/** Lets services read this node's problems and the cluster's credentials. */
export function healthChecksService(): NodeService<CoreContext> {
  return { name: "health-checks", create };
}
