/**
 * Test support for topologies and policies: a cluster model around the reactor, and the reactor's invariants.
 *
 * @packageDocumentation
 */
export { FormationModel, modelNode, UnsettledFormationError, type FormationModelOptions } from "./formation-model.ts";
export { BrokenPromiseError, ReactorPromises } from "./promises.ts";
