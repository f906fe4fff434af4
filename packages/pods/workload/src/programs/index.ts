/**
 * The programs of all faces and their states, read from the objects that the faces store. Not covered by semver.
 *
 * @packageDocumentation
 */
export { isInterruption } from "../contract/interruptions.ts";
export type { Cache, StoredProgram } from "./face-reader.ts";
export { at, conditionIn, labelsOf, listAt, maxListLength, numberAt, ownerOf, textAt } from "./fields.ts";
export { readDeclared, readInstance } from "./read-programs.ts";
export { type Programs, programSelectors, readPrograms, type StoredInstance } from "./read-programs.ts";
export { type Route, routesOf } from "./routes.ts";
export type { Condition, Instance, Labels, Program, ProgramName, Tone } from "./rows.ts";
export { describeExit, type State, stateIfLost, stateOfPod, statusOf } from "./pod-state.ts";
