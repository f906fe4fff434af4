/**
 * Who may visit an app: the guards of Services, and the record that a Compose project keeps of them. Not covered by semver.
 *
 * @packageDocumentation
 */
export {
  type AccessEntry,
  accessLabel,
  accessObject,
  type AccessRecord,
  accessRecordName,
  composeServiceOf,
  emptyAccess,
  hasAccess,
  isAccessRecord,
  isUsualWebPort,
  openEntry,
  ownMiddlewaresAnnotation,
  parseAccess,
  portListOf,
  predecessorsOf,
  type ProjectIngress,
  restricts,
  routingOf,
  withLiveAccess,
  withPortList,
} from "./contract/access-record.ts";
export { admittedNetworks, allowAnnotation, lanOf, lanWord, portRangesOf } from "./contract/allowed-networks.ts";
export { forwardAuthFault, type Reachable } from "./contract/forward-auth.ts";
export {
  guardAnnotation,
  guardLabel,
  guardOf,
  type GuardOption,
  guardOptions,
  guardsFeature,
  type GuardStep,
  middlewaresAnnotation,
  stepPrefix,
  traefikClass,
  withGuard,
} from "./contract/guards.ts";
