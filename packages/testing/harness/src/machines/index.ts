/**
 * Isolated machines and Debian guests, their networks and images, and a visitor of their apps.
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
export { askForAddress, type DhcpOptions, DhcpRouter, type RouterLan, routerName } from "./dhcp-router.ts";
export {
  GuestMachines,
  homeWiring,
  routerAddress,
  typeInto,
  whyNoGuestMachines,
  type Wiring,
} from "./guest-machines.ts";
export { formCluster } from "./form-cluster.ts";
export { Hub } from "./hub.ts";
export { type Host, Lan, type Side, whyNoNamespaces } from "./lan.ts";
export { buildImage, type ImageRecipe } from "./image.ts";
export { publishArchive, registryCommand, type RegistrySettings } from "./registry.ts";
export { Machine, testImage, whyNoContainers } from "./machine.ts";
export { type Acknowledged, type AppState, Visitor } from "./visitor.ts";
