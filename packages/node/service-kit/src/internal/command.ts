/** For Revoada's own packages: what defines a command, without the rest of the kit, which `revoada status` must not load. */
export {
  type Command,
  type CommandClient,
  defineCommand,
  defineStreamCommand,
  type StreamCommand,
} from "../command.ts";
export type { Schema, SchemaBuilder } from "../schema.ts";
