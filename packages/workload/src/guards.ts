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
  parseAccess,
  predecessorsOf,
  type ProjectIngress,
  restricts,
  routingOf,
  withLiveAccess,
} from "./contract/access-record.ts";
export { admittedNetworks, lanOf, lanWord } from "./contract/allowed-networks.ts";
export {
  guardAnnotation,
  guardLabel,
  guardOf,
  type GuardOption,
  guardOptions,
  guardsHandler,
  type GuardStep,
  middlewaresAnnotation,
  stepPrefix,
  traefikClass,
  withGuard,
} from "./contract/guards.ts";
