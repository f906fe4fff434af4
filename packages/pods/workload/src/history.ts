/**
 * The histories of claims and apps.
 *
 * @packageDocumentation
 */
export {
  type AppHistory,
  type AppPoint,
  historyGroup,
  type HistoryOrder,
  historyPointAnnotation,
  type HistoryRequest,
  type HistoryRequestStatus,
  type Requester,
} from "./contract/app-history.ts";
export {
  filesRollbackPrefix,
  type History,
  type HistoryPoint,
  type PastRollback,
  type PointReason,
} from "./contract/history.ts";
export {
  choosePoint,
  chooseRollback,
  markedPoint,
  type RollbackChoice,
  type RollbackWish,
} from "./contract/history-choice.ts";
export {
  describeEmpty,
  describePoint,
  describeRepeat,
  describeSetAside,
  pointTable,
  undoFlags,
} from "./contract/history-text.ts";
export { isHeldWithProject, projectHoldRef } from "./contract/project-hold.ts";
export { formatPointTime } from "./contract/history-time.ts";
export { historyPointVariable, isViewer } from "./contract/history-viewer.ts";
