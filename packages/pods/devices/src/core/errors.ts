import { FabricError } from "@revoada/fabric";

type DeviceErrorCode = "DEVICE_DIRECTORY_UNUSABLE" | "DEVICE_INVALID" | "DEVICE_UNAVAILABLE" | "DEVICE_PLUGIN_FAILED";

export class DeviceError extends FabricError {
  constructor(code: DeviceErrorCode, message: string) {
    super(code, message, { retryable: code === "DEVICE_UNAVAILABLE" });
  }
}
