/**
 * Predicts what the loss of machines would do, by running the cluster's own deciding code on a copy of its state.
 *
 * @packageDocumentation
 */
export type { Question, WhatIf } from "./key.ts";
export type { Prediction } from "./prediction.ts";
export { risks } from "./risks/service.ts";
export { whatIf } from "./service.ts";
