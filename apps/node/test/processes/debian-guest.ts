export { DebianGuest, debianRoot } from "@revoada/runtime-cri/unstable/testing";
