import { FabricError } from "@revoada/fabric";

type BackupErrorCode =
  | "BACKUP_BUSY"
  | "BACKUP_CANCELLED"
  | "BACKUP_DAMAGED"
  | "BACKUP_FAILED"
  | "BACKUP_FULL"
  | "BACKUP_LOCKED"
  | "BACKUP_NOT_FOUND"
  | "BACKUP_NO_REPOSITORY"
  | "BACKUP_PARTIAL"
  | "BACKUP_REFUSED"
  | "BACKUP_WRONG_PASSWORD";

export const roomAdvice = "add space, lower the retention, or run: revoada backup delete ID";

export class BackupError extends FabricError {
  constructor(code: BackupErrorCode, message: string) {
    super(code, message, { retryable: ["BACKUP_BUSY", "BACKUP_CANCELLED", "BACKUP_LOCKED"].includes(code) });
  }
}
