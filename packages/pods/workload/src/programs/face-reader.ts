import type { CatalogObject, ResourceRef, ResourceSelector } from "@revoada/fabric";
import type { Informer } from "../faces/informer.ts";
import type { Instance, Program, ProgramName } from "./rows.ts";

/** The objects that programs are read from. */
export type Cache = Pick<Informer, "get" | "list">;

/** A program, and the object that declares it. */
export interface StoredProgram {
  readonly row: Program;
  /** The object that a user must be allowed to list, and that events refer to. */
  readonly ref: ResourceRef;
  readonly resource: string;
}

/** Describes the programs of one face from the objects that it stores. */
export interface FaceReader {
  readonly selectors: readonly ResourceSelector[];
  programs(cache: Cache): readonly StoredProgram[];
  /** What the face knows better than the pod: at least its program. */
  instance(pod: CatalogObject, cache: Cache): Partial<Instance> | undefined;
}

export function programName(face: string, kind: string, namespace: string, name: string): ProgramName {
  return { id: [face, kind, namespace, name].join("/"), face, kind, namespace, name };
}
