/** Reports where a project's hosts are served, and the state of their certificates. */
import { certificatesOf, type CertificateStatus } from "@revoada/https";
import type { Node } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { note, warn } from "../api/caller.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { adviceFor, needsDnsRecords } from "./address-advice.ts";
import { addressesOf, type ExposedObject, hostsOf } from "./addresses.ts";

/** False with a `tls-secret` of the user's. */
export function asksForCertificate({ metadata }: KubernetesObject): boolean {
  return metadata.annotations?.["kubernetes.io/tls-acme"] === "true";
}

export function certificateOf({ metadata }: ExposedObject, host: string): CertificateStatus | undefined {
  return certificatesOf(metadata.annotations).find(({ hosts }) => hosts.includes(host));
}

export function certificateProblem(ingress: ExposedObject, host: string): string | undefined {
  if (!asksForCertificate(ingress)) return undefined;
  const certificate = certificateOf(ingress, host);
  if (certificate === undefined) return `no certificate has been ordered for ${host}: see revoada https status`;
  const { state, nextTry, message = "see revoada https status" } = certificate;
  if (state === "issued") return undefined;
  // The cause may have been mended since the last attempt.
  const next =
    nextTry === undefined
      ? ""
      : ` (the next attempt is at ${nextTry}; for one now, run on a master: revoada https retry)`;
  return `the certificate of ${host} is ${state}: ${message}${next}`;
}

export function certificateProblems(ingress: ExposedObject): readonly string[] {
  return hostsOf(ingress).flatMap((host) => certificateProblem(ingress, host) ?? []);
}

/** Says where the hosts are served, and warns of what could keep visitors from them. */
export async function describeHosts(api: ProjectApi, nodes: readonly Node[]): Promise<void> {
  const ingresses = await api.listOwn<ExposedObject>("Ingress");
  for (const problem of ingresses.flatMap(certificateProblems)) warn(api.caller, problem);
  for (const ingress of ingresses) {
    for (const host of hostsOf(ingress)) {
      if (addressesOf(ingress).length > 0) note(api.caller, `${host}: served at ${addressesOf(ingress).join(", ")}`);
    }
  }
  const fixed = new Set(nodes.flatMap(({ status }) => status?.addresses?.map(({ address }) => address) ?? []));
  const addresses = [...new Set(ingresses.flatMap(addressesOf))].filter((address) => fixed.has(address));
  if (addresses.length === 0) return;
  if (needsDnsRecords(nodes)) {
    const records =
      addresses.length === 1
        ? `an A record for ${addresses.join()}`
        : `an A record for each of ${addresses.join(", ")}`;
    note(
      api.caller,
      `in DNS, each host needs ${records}. To see which go dead with a machine, run on a master: revoada what-if`,
    );
  } else if (nodes.length > 1) warn(api.caller, adviceFor(nodes).fixed);
}
