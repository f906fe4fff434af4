import { FabricError } from "@revoada/fabric";

type BackupErrorCode =
  | "BACKUP_BUSY"
  | "BACKUP_DAMAGED"
  | "BACKUP_FAILED"
  | "BACKUP_LOCKED"
  | "BACKUP_NOT_FOUND"
  | "BACKUP_NO_REPOSITORY"
  | "BACKUP_PARTIAL"
  | "BACKUP_REFUSED"
  | "BACKUP_WRONG_PASSWORD";

export class BackupError extends FabricError {
  constructor(code: BackupErrorCode, message: string) {
    super(code, message, { retryable: code === "BACKUP_BUSY" || code === "BACKUP_LOCKED" });
  }
}
