export { qosClassOf } from "../controllers/new-pod.ts";
export * from "./admit-pod.ts";
export * from "./exact-quantity.ts";
export { admissionGate } from "./gate.ts";
export * from "./limit-range.ts";
export * from "./pod-security.ts";
export * from "./quota.ts";
