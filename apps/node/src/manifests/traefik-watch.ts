/** The service that reports an outdated Traefik. An upgrade of Revoada restarts no program, so it cannot update Traefik by itself. */
import type { NodeService, Revision, ServiceHost, ServiceProblem } from "@revoada/fabric";
import { defineService, type ServiceDefinition } from "@revoada/service-kit";
import { hasReplica } from "@revoada/service-kit/internal";
import { fieldOf } from "@revoada/utils";
import { bundledTag, fieldAt, isFromManifest, olderTraefikIn, traefikRef } from "./traefik.ts";

const progressMs = 3_600_000;

/** The pod of a lost machine stays in the catalog, but is not ready. */
function isServing(pod: unknown): boolean {
  const conditions = fieldAt(pod, "status", "conditions");
  return (
    fieldAt(pod, "metadata", "labels", "app.kubernetes.io/name") === "traefik" &&
    fieldAt(pod, "metadata", "deletionTimestamp") === undefined &&
    Array.isArray(conditions) &&
    conditions.some((one) => fieldOf(one, "type") === "Ready" && fieldOf(one, "status") === "True")
  );
}

/** Says what to do about an outdated Traefik. Undefined if there is none. */
export async function outdatedTraefik(
  daemonSet: unknown,
  readPods: () => Promise<readonly unknown[]>,
): Promise<string | undefined> {
  if (!isFromManifest(daemonSet)) return undefined;
  const bundled = await bundledTag();
  // Notifications know a problem by its words up to the colon, so both stages are one problem.
  const describe = (tag: string, advice: string): string =>
    `Traefik ${tag} is older than the ${bundled} of this release: ${advice}`;
  const declared = olderTraefikIn(fieldAt(daemonSet, "spec", "template"), bundled);
  if (declared !== undefined) return describe(declared.tag, "on a master, run revoada manifest traefik --update");
  const [running] = (await readPods()).filter(isServing).flatMap((pod) => olderTraefikIn(pod, bundled) ?? []);
  return running && describe(running.tag, "its update has not finished; see revoada list pods -n traefik");
}

function create(): ServiceDefinition {
  let problems: readonly ServiceProblem[] = [];
  const watch = async ({ objects, signal }: ServiceHost): Promise<void> => {
    const options = { consistency: "stale", signal } as const;
    const { group, kind, namespace, name } = traefikRef as Required<typeof traefikRef>;
    const readPods = async (): Promise<readonly unknown[]> =>
      (await objects.list({ group: "", kind: "Pod", namespace }, options)).items.map(({ value }) => value);
    const check = async (): Promise<void> => {
      const message = await outdatedTraefik((await objects.get(traefikRef, options))?.value, readPods);
      problems = message === undefined ? [] : [{ subject: "ingress", message, failsHealth: false }];
    };
    const fromRevision = (objects.revision() + 1) as Revision;
    await check();
    // The DaemonSet's status changes with its pods.
    for await (const batch of objects.watch({ group, kind, namespace }, { fromRevision, name, progressMs, signal }))
      if (batch.type === "changes") await check();
  };
  return {
    runsOn: "replicas",
    run: watch,
    failureMessage: "cannot watch the version of Traefik",
    problems: (host) => (problems.length > 0 && hasReplica(host, host.node.id) ? problems : []),
  };
}

/** Warns in `health` while the cluster runs an older Traefik than this program brings. */
export function traefikWatch(): NodeService {
  return defineService("traefik-version", create);
}
