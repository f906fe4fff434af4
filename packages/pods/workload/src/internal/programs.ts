/** For Revoada's own packages: the programs of all faces, read from their objects. Any release may change it. */
export {
  type Programs,
  programSelectors,
  readDeclared,
  readInstance,
  readPrograms,
  type StoredInstance,
} from "../programs/read-programs.ts";
