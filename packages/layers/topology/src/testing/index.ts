/**
 * Test support for topologies and policies: a cluster model around the reactor, and the reactor's invariants.
 *
 * @packageDocumentation
 */
export { FormationModel, type FormationModelOptions, modelNode } from "./formation-model.ts";
export { ReactorPromises } from "./promises.ts";
