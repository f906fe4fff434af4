export { DebianGuest, debianRoot, guestFiles, sandboxImageOfGuests } from "@revoada/runtime-cri/unstable/testing";
