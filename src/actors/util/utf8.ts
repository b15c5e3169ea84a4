// Recognizes text that was decoded as UTF-8, but saved in another encoding.

/**
 * Matches a character that shows that a user's file is not UTF-8: the decoder's replacement for an
 * invalid byte, or one of the zero bytes of UTF-16.
 */
export const NOT_UTF8: RegExp = /[\0\ufffd]/;
