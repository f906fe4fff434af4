/** Error codes of this package. */
export { StatusError } from "./api/status.ts";
export { FeedBehindError } from "./store/feed.ts";
