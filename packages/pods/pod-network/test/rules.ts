import { type NetworkObject, readServices } from "@revoada/pod-network";
import { type Cidr, parseCidr } from "../src/core/ipv4.ts";
import { RuleCache } from "../src/core/port-rules.ts";
import { serviceRules } from "../src/core/service-rules.ts";

export const cidr = (text: string) => parseCidr(text) as Cidr;
export const self = {
  name: "a",
  address: "192.0.2.1",
  link: cidr("192.0.2.0/24"),
  pods: cidr("10.244.0.0/24"),
  mode: "auto",
};

export const input = {
  self,
  range: cidr("10.244.0.0/16"),
  hostPorts: [],
  deadNodes: new Set<string>(),
  reserved: ["192.0.2.1:7400"],
};

export function rulesOf(...objects: NetworkObject[][]) {
  return serviceRules(new RuleCache().rulesOf(readServices(objects.flat()), input), input);
}
