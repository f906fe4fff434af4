/**
 * Kubelet's side of the device plugin API, and its pod resources API.
 *
 * @packageDocumentation
 */
export { deviceAllocator, type DeviceAllocatorOptions } from "./allocator.ts";
