/** What the harness's driver needs of this package. Any release may change it. */
export {
  type Attachment,
  type Claim,
  type CsiSource,
  type Metadata,
  storageGroup,
  type Strings,
} from "../core/objects.ts";
export { ability, type Capability } from "../core/requests.ts";
export { awaitsNode } from "../core/resize.ts";
export { registryOf } from "../kubelet-directory.ts";
export { methodOf, type Responses } from "../protocol.ts";
