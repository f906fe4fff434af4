/** Finds what the cluster lacks to serve a project's hosts: an ingress controller, or automatic HTTPS. */
import { enabledRef } from "@revoada/https";
import { enableCommand } from "@revoada/https/internal";
import type { Translation } from "../../types.ts";
import { ProjectApi, unlessForbidden } from "../api/project-api.ts";
import { asksForCertificate } from "./hosts.ts";

async function isHttpsOn({ client, caller }: ProjectApi): Promise<boolean> {
  const shared = new ProjectApi(client, enabledRef.namespace, caller);
  return (await shared.get(enabledRef.kind, enabledRef.name).catch(unlessForbidden)) !== undefined;
}

/** What the cluster lacks for the project's hosts, with the remedy. Each can be added after `up`, so none is a refusal. */
export interface HostGaps {
  readonly controller?: string;
  readonly https?: string;
}

export async function gapsOfHosts(
  api: ProjectApi,
  { urls, objects }: Pick<Translation, "urls" | "objects">,
): Promise<HostGaps> {
  if (urls.length === 0) return {};
  const lacksController = (await api.list("IngressClass").catch(unlessForbidden))?.length === 0;
  const lacksHttps = objects.some(asksForCertificate) && !(await isHttpsOn(api));
  const install = "Run on a master: revoada manifest traefik | revoada apply -f -";
  return {
    ...(lacksController && { controller: `no ingress controller serves ${urls.join(", ")}. ${install}` }),
    ...(lacksHttps && { https: `automatic HTTPS is off. For certificates, run on a master: ${enableCommand}` }),
  };
}
