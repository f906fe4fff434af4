import { defaultPodRange } from "@revoada/fabric/internal";
import { defaultListen } from "@revoada/host/internal/client";
import { hostOf, isPublicIpv4 } from "@revoada/utils";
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
  const { publicAddress = hostOf(config.advertise ?? defaultListen) } = config;
  const isBehindNat = isPublicIpv4(publicAddress) && !addresses.some(({ address }) => address === publicAddress);
  const nat = `; ${publicAddress} is on no link, so a NAT must lead it here: open the ports of Services, such as 80 and 443, there too`;
  return orOk(problems, `no network of this machine overlaps the pod range ${podRange}${isBehindNat ? nat : ""}`);
}
