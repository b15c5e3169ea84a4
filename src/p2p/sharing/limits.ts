// The size and count limits of file sharing.

/** The length of a SHA-256 hash. */
export const HASH_BYTES = 32;

/** The maximum length of one path segment in UTF-8, which matches most file systems. */
export const MAX_PATH_SEGMENT_BYTES = 255;

/** The maximum length of a shared file's relative path in UTF-8. */
export const MAX_NAME_BYTES = 4_096;

/**
 * The maximum number of added and removed entries in one announcement. A longer list is split, so
 * that each announcement delays the tracker's heartbeats by only a millisecond or two.
 */
export const MAX_ANNOUNCEMENT_ENTRIES = 200;

/** The maximum number of folders that one peer can share. */
export const MAX_SHARED_FOLDERS = 10_000;

/**
 * The maximum number of files that one peer can announce, including symlinks and rejected files.
 * Folders are counted separately against the same limit.
 */
export const MAX_FILES_PER_PEER = 100_000;

/** The maximum number of peers in the tracker's file index. */
export const MAX_PEERS = 4_096;

/** The maximum number of names in one search result or one page of a listing. */
export const MAX_RESULTS = 1_000;

/** The maximum length of a search query, in UTF-16 code units. */
export const MAX_QUERY_LENGTH = 1_024;

/**
 * The maximum number of character comparisons in one glob search, which takes about 20 ms. Names
 * beyond the limit are not searched.
 */
export const MAX_GLOB_STEPS = 5_000_000;

/** The default number of shared files that a peer keeps open for serving chunks. */
export const MAX_OPEN_FILES = 64;

export { PRIVATE_FOLDER } from "../../actors/disk.ts";

export const DAY_MS: number = 24 * 60 * 60 * 1_000;

/** The age after which a partial download that could not be completed is discarded. */
export const PARTIAL_DOWNLOAD_RETENTION_MS: number = 30 * DAY_MS;

/** How long a peer remembers that a file was deleted. */
export const TOMBSTONE_RETENTION_MS: number = 90 * DAY_MS;

/** The limit for a peer or the tracker. The oldest tombstones are dropped first. */
export const MAX_TOMBSTONES = 100_000;

/** The chunk size and chunk count limits for building and validating manifests. */
export interface ManifestLimits {
  /** The smallest chunk size in bytes, a power of two. */
  readonly minChunkSize: number;
  /** The largest chunk size in bytes, a power of two. */
  readonly maxChunkSize: number;
  /**
   * The chunk size in bytes, a power of two, that is large enough to make the overhead per chunk
   * negligible. Larger chunks are used only to keep the chunk count of very large files down.
   */
  readonly easyChunkSize: number;
  /** The chunk count above which a chunk size below `easyChunkSize` doubles. */
  readonly targetChunks: number;
  /** The chunk count above which a chunk size of at least `easyChunkSize` doubles. */
  readonly manyChunks: number;
  readonly maxChunks: number;
}

/**
 * The default limits, which allow files up to 1 TiB. The chunk size grows from 256 KiB to 2 MiB to
 * keep a file within 256 chunks, and then up to 16 MiB to keep it within 2,048 chunks. Smaller
 * chunks need more messages. Larger chunks reduce parallelism, because fewer fit into a download's
 * buffers.
 */
export const MANIFEST_LIMITS: ManifestLimits = {
  minChunkSize: 256 * 2 ** 10,
  maxChunkSize: 16 * 2 ** 20,
  easyChunkSize: 2 ** 21,
  targetChunks: 256,
  manyChunks: 2_048,
  maxChunks: 65_536,
};

/** The maximum number of file names in one `owns` request. */
export const MAX_NAMES_PER_REQUEST = 1_000;

/**
 * A download drops a holder that refuses this many of the chunks that it has listed, while no chunk
 * arrives. Such a holder could stall the download forever.
 */
export const MAX_NO_CHUNK_REPLIES = 32;

/** How many holders a download asks for their state at a time, however many there are. */
export const HOLDER_SAMPLE_SIZE = 5;
