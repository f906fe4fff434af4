import { InvalidValueError } from "@revoada/fabric";
import { refuseUnknown } from "@revoada/utils";

/** How this node holds floating addresses. The pool belongs to the cluster. */
export interface AddressOptions {
  /** Default: the link whose subnet has the address. `none` holds no addresses. `lo` uses no ARP, and leaves the routing to the hook. */
  readonly interface?: string | undefined;
  /** A program that is run as `HOOK acquire|release ADDRESS LINK`. */
  readonly hook?: string | undefined;
  /** Turns the built-in load balancer of the whole cluster on or off, at each start. Default: leaves it as it is. */
  readonly loadBalancer?: boolean | undefined;
}

export function checkAddressOptions(options: AddressOptions): void {
  refuseUnknown("workloads.addresses", options, ["interface", "hook", "loadBalancer"]);
  const { interface: name = "none", hook, loadBalancer = true } = options;
  if (typeof loadBalancer !== "boolean") throw new InvalidValueError("loadBalancer", loadBalancer, "true or false");
  if (!/^\w[\w.-]{0,14}$/.test(name))
    throw new InvalidValueError("address interface", name, "the name of a link, or none");
  if (name === "lo" && hook === undefined)
    throw new InvalidValueError("address interface", name, "another link, or an address hook that routes to this node");
}
