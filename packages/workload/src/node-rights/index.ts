export { nodeAuthorizer } from "./authorizer.ts";
export { isMirrorPod, PodUses, type PodUsesOptions } from "./pod-uses.ts";
export { kindsOpenToNodes } from "./reads.ts";
export type { KeyRange, NodeAuthorizerOptions } from "./scope.ts";
