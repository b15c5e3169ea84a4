// What a peer tells people: of itself, its files and its downloads.

/** The state of a peer, in its own words. */
export interface PeerStatus {
  readonly id: string;
  readonly uri: string;
  readonly role: "learner" | "follower" | "precandidate" | "candidate" | "tracker";
  /** Its id in elections: its own, unless it lost its disk and was admitted again. */
  readonly voter: string;
  /** The electorate that it knows, by voter id. */
  readonly voters: readonly string[];
  /** Votes that elect a tracker. */
  readonly quorum?: number;
  /** Only at the tracker: the voters that have answered nothing for some seconds, by voter id. */
  readonly missing?: readonly string[];
  /** Whether it lost the record of its votes, so that it may not vote under that id again. */
  readonly lost: boolean;
  /** Only where something is wrong with the disk that its votes are on. */
  readonly disk?: VoteDisk;
  readonly epoch: number;
  /** The tracker it follows, itself if it is the one; undefined while it knows none. */
  readonly tracker: string | undefined;
  /** Votes it gave, newest epoch first: the last few. */
  readonly votes: readonly { readonly epoch: number; readonly candidate: string }[];
  /** While it is a candidate: votes so far. */
  readonly candidacy:
    | { readonly epoch: number; readonly votes: number; readonly needed: number }
    | undefined;
  /** Files it shares. */
  readonly files: number;
  /** Only at the tracker: distinct files and the peers that have announced theirs. */
  readonly catalogue: { readonly files: number; readonly peers: readonly string[] } | undefined;
  readonly transfers: readonly TransferStatus[];
  /** How often its supervisor has started it anew, kept on its disk. */
  readonly incarnation: number;
}

/** What is wrong with the disk that a peer's votes are on: one of the two. */
export interface VoteDisk {
  /** Why its last write failed, as `ENOSPC`. */
  readonly error?: string;
  /**
   * How long its last vote took to write, or has taken so far, where that is above the shortest
   * timeout.
   */
  readonly ms?: number;
}

/** A file that a peer shares. */
export interface SharedFile {
  /** Relative path, parts separated by `/`. */
  readonly name: string;
  /** Bytes. */
  readonly size: number;
  /** 64 hexadecimal digits. */
  readonly fileId: string;
  /** When it was written, in milliseconds since 1970; unknown of a file that nobody has whole. */
  readonly mtime?: number;
  /**
   * It was changed, and its owner is looking at it: size and id are those that it had. Who asks for
   * its name waits for the new version.
   */
  readonly changing?: true;
}

/** One version of a file in the network: what it contains is named by its id. */
export interface FoundFile extends SharedFile {
  /** Peers that have all of it, in order of their ids. */
  readonly holders: readonly string[];
  /**
   * Bytes that peers have which are still downloading it, by peer; left out where there is none.
   */
  readonly partial?: Readonly<Record<string, number>>;
  /**
   * All holders have downloaded it: perhaps an older copy of the file that is shared under the name
   * by now.
   */
  readonly copy?: true;
  /**
   * A copy under a name that its owner has no more: it comes by its id, not by its name or with its
   * folder.
   */
  readonly gone?: true;
}

/** A file that the scan of a folder left out. */
export interface RefusedFile {
  /** With hostile characters escaped. */
  readonly name: string;
  readonly why: string;
}

/** The changes that a scan of the shared folder found. */
export interface RefreshResult {
  readonly files: readonly SharedFile[];
  readonly added: readonly string[];
  readonly removed: readonly string[];
  readonly refused: readonly RefusedFile[];
}

/** A download under way. */
export interface TransferStatus {
  /** What `cancel` takes. */
  readonly id: string;
  readonly name: string;
  /** Empty for a folder. */
  readonly fileId: string;
  /** Bytes; of a folder those that are fetched, 0 until they are known. */
  readonly size: number;
  /** Bytes verified and written. */
  readonly done: number;
  /** Bytes a second, lately. */
  readonly rate: number;
  /** Seconds; undefined if it cannot be said. */
  readonly secondsLeft?: number | undefined;
  /** The peers that send now. */
  readonly holders: readonly string[];
  /** The contribution of each of them. */
  readonly sources?: readonly SourceStatus[];
  /** What it waits for, in words; of a folder that is followed, how that stands. */
  readonly note?: string;
  /** It is a folder that is kept up to date. */
  readonly following?: true;
}

/** The contribution of one holder to a download. */
export interface SourceStatus {
  readonly holder: string;
  /** Verified bytes that came from it. */
  readonly bytes: number;
  /** Bytes a second, lately. */
  readonly rate: number;
  /** Chunks that it is asked for and has not sent. */
  readonly inFlight: number;
  /** Seconds until those are here; undefined if it cannot be said. */
  readonly secondsLeft: number | undefined;
}

/** A file whose bytes are not those that were hashed, although nobody wrote to it. */
export interface DamagedFile {
  readonly name: string;
  readonly fileId: string;
  /** Indexes of the damaged chunks, as ranges: `3,7-9`. */
  readonly chunks: string;
  readonly repaired: boolean;
  /** Why not. */
  readonly why?: string;
}

/** The findings of hashing everything again. */
export interface VerifyReport {
  /** Files that were looked at. */
  readonly files: number;
  readonly bytes: number;
  readonly damaged: readonly DamagedFile[];
  /** Files that somebody changed or removed since the last scan: not damaged. */
  readonly changed: readonly { readonly name: string; readonly why: string }[];
}

/** A file of a folder that was not downloaded. */
export interface FailedFile {
  readonly name: string;
  /** Undefined where the name stands for several files. */
  readonly fileId: string | undefined;
  readonly why: string;
}

/** A folder that was downloaded. */
export interface FolderDownloaded {
  readonly folder: string;
  /** Files and links that came, from others or from another name here. */
  readonly files: number;
  /** Files that were there already with the same content. */
  readonly already: number;
  /** Bytes that came. */
  readonly bytes: number;
  readonly failed: readonly FailedFile[];
  /** Names that were edited here and stay as they are; left out where there is none. */
  readonly kept?: readonly string[];
  /**
   * Files that were to replace, and lie under the name `as` since another file has theirs; left out
   * where there is none.
   */
  readonly beside?: readonly { readonly name: string; readonly as: string }[];
  /**
   * Files that went to the folder for deleted files, since they were replaced or are gone; left out
   * where there is none.
   */
  readonly deleted?: number;
  /** Not all peers had told what they share: they may have more of the folder. */
  readonly partial?: true;
  readonly ms: number;
}

/** A finished download. */
export interface Downloaded {
  readonly name: string;
  /** Where it is now. */
  readonly path: string;
  readonly size: number;
  readonly fileId: string;
  /** Bytes that came from each holder. */
  readonly from: Readonly<Record<string, number>>;
  /** Bytes that an earlier attempt had left. */
  readonly resumed?: number;
  /**
   * Bytes that were copied from files here, such as its earlier version; left out where there are
   * none.
   */
  readonly reused?: number;
  /** Where the version lies now that it has replaced. */
  readonly replaced?: string;
  readonly ms: number;
  /** It was there already with the same content. */
  readonly already: boolean;
}
