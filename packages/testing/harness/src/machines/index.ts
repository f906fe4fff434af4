/**
 * Isolated machines with a containerd of their own, and a visitor of their apps, for tests and benchmarks.
 *
 * @packageDocumentation
 */
export { CriClient } from "@revoada/runtime-cri/internal/testing";
export { cgroupOf, ownerOf } from "@revoada/runtime-cri/internal/testing";
export {
  DebianGuest,
  debianRoot,
  guestFiles,
  type GuestOptions,
  sandboxImageIn,
  sandboxImageOfGuests,
} from "./debian-guest.ts";
export { askForAddress, type DhcpOptions, DhcpRouter, type Lan, routerName } from "./dhcp-router.ts";
export {
  GuestMachines,
  homeWiring,
  routerAddress,
  typeInto,
  whyNoGuestMachines,
  type Wiring,
} from "./guest-machines.ts";
export { buildImage, type ImageRecipe } from "./image.ts";
export { publishArchive, registryCommand, type RegistrySettings } from "./registry.ts";
export { Machine, testImage, whyNoContainers } from "./machine.ts";
export { type Acknowledged, type AppState, Visitor } from "./visitor.ts";
