/**
 * Reboots the machines of a cluster in turn, on an order or in a window, while their apps run elsewhere.
 *
 * @packageDocumentation
 */
export type { Moves } from "./moves/moves.ts";
