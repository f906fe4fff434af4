import { defaultPodRange } from "@revoada/host/client";
import { contains, type HostAddress, hostAddresses } from "../setup/host-address.ts";
import { failed, type Finding, orOk } from "./finding.ts";
import { type Subject, usesPodNetwork } from "./subject.ts";

export function checkNetwork(
  { config }: Subject,
  addresses: readonly HostAddress[] = hostAddresses(),
): readonly Finding[] {
  if (!usesPodNetwork(config)) return [];
  const { podRange = defaultPodRange } = config;
  const problems = addresses
    .filter(({ cidr }) => contains(cidr, podRange) || contains(podRange, cidr))
    .map(({ cidr, link }) =>
      failed(`the pod range ${podRange} overlaps ${cidr} on ${link}`, "give all machines another --pod-range"),
    );
  return orOk(problems, `no network of this machine overlaps the pod range ${podRange}`);
}
