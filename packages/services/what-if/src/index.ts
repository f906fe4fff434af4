/**
 * Predicts what the loss of machines would do, by running the cluster's own deciding code on a copy of its state.
 *
 * @packageDocumentation
 */
export { whatIf } from "./factory.ts";
export { type Question, type WhatIf, whatIfKey } from "./key.ts";
export type {
  DeadRecord,
  Doubt,
  Forecast,
  Outage,
  OutageReason,
  Prediction,
  ProgramForecast,
  QuorumForecast,
  VolumeForecast,
} from "./prediction.ts";
export { risks } from "./risks/service.ts";
