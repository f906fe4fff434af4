/**
 * Translates a Compose project into Kubernetes objects. It reads no file and asks no cluster.
 *
 * @packageDocumentation
 */
export { ComposeRefusedError } from "./errors.ts";
export { shippingLimits } from "./limits.ts";
export { namespaceOf, projectLabel, publishedName, recordName, serviceLabel, serviceLabelValue } from "./names.ts";
export type {
  AccessFacts,
  ClaimConversion,
  ClaimedVolume,
  ClientAddressPlan,
  ClusterFacts,
  ComposeProject,
  DataImport,
  DeployedService,
  Flags,
  FollowedPath,
  LocalDirectory,
  LocalFile,
  LocalPath,
  Needs,
  Problem,
  PublishedPort,
  TranslatedService,
  TranslateOptions,
  Translation,
} from "./types.ts";
export { needsOf, translate } from "./translate.ts";
