import { type ClusterOverview, type NodeService, overviewKey, type ServiceInstance } from "@revoada/fabric";
import { ServiceMissingError } from "@revoada/host/internal/client";
import { callOverview, type CoreContext, forwardedOverview } from "@revoada/host/internal/service";
import { observerKey } from "../incidents/service.ts";
import { incidentEvidence, listIncidents } from "../methods.ts";

async function open(context: CoreContext): Promise<ClusterOverview> {
  const observer = await context.service(observerKey);
  if (observer === undefined) throw new ServiceMissingError(observerKey.name);
  return (await import("./overview.ts")).openOverview(context, observer);
}

function create(): ServiceInstance<CoreContext> {
  const started = Promise.withResolvers<CoreContext>();
  let opened: ClusterOverview | undefined;
  const overview = forwardedOverview(async (...call) => {
    opened ??= await open(await started.promise);
    return callOverview(opened, ...call);
  });
  return {
    start: started.resolve,
    offers: [overviewKey.offer(overview)],
    methods: [
      listIncidents.handle(() => overview.incidents()),
      incidentEvidence.handle(async (id) => (await overview.evidence(id)) ?? null),
    ],
  };
}

/** Gathers incidents, health, apps, backups, addresses and volumes for the page and the commands. Loads the code on first use. */
export function overviewService(): NodeService<CoreContext> {
  return { name: "overview", create };
}
