/** The most that one bind mount ships in Secrets. The caller need not read more. */
export const shippingLimits: { readonly fileBytes: number; readonly totalBytes: number; readonly files: number } = {
  fileBytes: 700 * 1024,
  totalBytes: 4 * 1024 * 1024,
  files: 500,
};
