import { WireFormatError } from '../../../src/raft/transport/wire-format-error';
import { BodyReader } from '../../../src/raft/transport/body-reader';
import { truncateText, BodyWriter } from '../../../src/raft/transport/body-writer';

describe('fields on the wire', () => {
  test('round-trip, even if the writer had to grow at any of them', () => {
    for (let capacity = 1; capacity < 60; capacity++) {
      const bytes = new BodyWriter(capacity)
        .u16(0xfedc)
        .u32(0xffff_ffff)
        .text('grün €', 20, 'A colour')
        .u32(0)
        .finish();
      const reader = new BodyReader(bytes);
      expect(reader.u16('a')).toBe(0xfedc);
      expect(reader.u32('b')).toBe(0xffff_ffff);
      expect(reader.text(20, 'd')).toBe('grün €');
      expect(reader.u32('e')).toBe(0);
      reader.end('the test');
    }
  });

  test('are not read beyond their bytes', () => {
    const reader = new BodyReader(new BodyWriter().u32(1).finish());
    expect(() => reader.view(8, 'an index')).toThrow(/an index ends 4 bytes beyond its frame/);
    expect(() => reader.end('the test')).toThrow(/4 bytes too many in the test/);
  });

  test.each([
    ['a text longer than allowed', Buffer.from('0500616161616161', 'hex'), (reader: BodyReader) => reader.text(4, 'x')],
    ['text that is not UTF-8', Buffer.from('0200c328', 'hex'), (reader: BodyReader) => reader.text(4, 'x')],
  ])('%s is refused', (_what, bytes, read) => {
    expect(() => read(new BodyReader(bytes))).toThrow(WireFormatError);
  });

  test('what cannot be written is refused', () => {
    expect(() => new BodyWriter().u32(-1)).toThrow(/out of range/);
    expect(() => new BodyWriter().text('äää', 5, 'The name')).toThrow(/The name has 6 bytes/);
  });

  test('text is truncated to fit, and stays valid UTF-8', () => {
    expect(truncateText('short', 10)).toBe('short');
    const cut = truncateText('€'.repeat(5000), 1000);
    expect(Buffer.byteLength(cut)).toBeLessThanOrEqual(1000);
    expect(Buffer.byteLength(cut)).toBeGreaterThan(800);
    expect(new BodyReader(new BodyWriter().text(truncateText('a\ud800', 9), 9, 'x').finish()).text(9, 'x')).toBe(
      'a\ufffd',
    );
  });
});
