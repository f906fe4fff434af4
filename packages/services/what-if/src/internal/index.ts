/** For Revoada's own packages. Any release may change it. */
export { predict } from "../engine/predict.ts";
export { whatIfKey } from "../key.ts";
export type {
  DeadRecord,
  Forecast,
  Outage,
  OutageReason,
  ProgramForecast,
  QuorumForecast,
  VolumeForecast,
} from "../prediction.ts";
export { takeSnapshot } from "../snapshot.ts";
