/**
 * How saved objects take the place of a namespace's present ones, for other services. Not covered by semver.
 *
 * @packageDocumentation
 */
export { laterPrograms } from "./core/later-programs.ts";
export { idOf, inPlaceOf, reowned } from "./core/namespace-plan.ts";
export { restoredService } from "./core/namespace-services.ts";
export { podSpecOf } from "./core/omitted.ts";
export { presentAccess } from "./core/present-access.ts";
export { codec } from "./stored-entries.ts";
