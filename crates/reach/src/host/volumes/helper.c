/* System calls on the volumes of a member, for images without a shell. session.rs is the other side.
 *
 *   helper wait    the first process of a pod; it ends when it has been alone for some time
 *   helper serve   answers requests on standard input
 *
 * It deletes one name at a time, never a tree. Headers give constants only: no library is linked.
 * After a change, run scripts/build-helpers. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/syscall.h>

/* By this, a test notices a committed program that is older than its source. */
__attribute__((used)) static const char source[] = "helper.c sha256:" SOURCE_SHA256;

enum { ALONE_SECONDS = 120, IDLE_SECONDS = 600, PIECE = 1 << 18, MAX_TEXT = 1 << 16, MAX_WORDS = 64 };

/* The outputs of the program that was started last. */
enum { OUTPUT_FILE = 10, ERROR_FILE = 11 };

/* In the order of `Call` in session.rs. */
enum { USER, STAT, SPACE, RESOLVE, LIST, READ, HASH, LOCKED, CREATE, PATCH, COPY, RENAME, LINK, MKDIR, RMDIR, CHOWN, CHMOD, SYNC, START, END, ASK, UNLINK };

/* A reply is any number of pieces, then DONE with a value, or a negative error number. No bytes follow ZEROS. */
enum { DONE, BYTES, ZEROS };

struct request { int64_t call, number[2], text_length; };

/* struct statx, which is the same on every architecture. */
struct status {
    uint32_t before[7];
    uint16_t mode, unused;
    uint64_t inode, size, blocks, attributes;
    struct { int64_t seconds; uint32_t nanoseconds, unused; } times[4];
    uint64_t after[16];
};

#if defined(__x86_64__)
__asm__(".globl _start\n_start: mov %rsp, %rdi\n and $-16, %rsp\n call begin");
static long call(long number, long a, long b, long c, long d, long e) {
    register long r10 __asm__("r10") = d, r8 __asm__("r8") = e;
    __asm__ volatile("syscall" : "+a"(number) : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8) : "rcx", "r11", "memory");
    return number;
}
#else
__asm__(".globl _start\n_start: mov x0, sp\n bl begin");
static long call(long number, long a, long b, long c, long d, long e) {
    register long x8 __asm__("x8") = number, x0 __asm__("x0") = a, x1 __asm__("x1") = b;
    register long x2 __asm__("x2") = c, x3 __asm__("x3") = d, x4 __asm__("x4") = e;
    __asm__ volatile("svc 0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2), "r"(x3), "r"(x4) : "memory");
    return x0;
}
#endif
#define CALL5(name, a, b, c, d, e, ...) call(name, (long)(a), (long)(b), (long)(c), (long)(d), (long)(e))
#define SYS(name, ...) CALL5(SYS_##name, __VA_ARGS__, 0, 0, 0, 0, 0)

/* A compiler may call these two. */
void *memset(void *to, int byte, unsigned long count) {
    for (volatile char *at = to; count--;) *at++ = (char)byte;
    return to;
}
void *memcpy(void *to, const void *from, unsigned long count) {
    for (unsigned long at = 0; at < count; at++) ((volatile char *)to)[at] = ((const char *)from)[at];
    return to;
}

static _Alignas(8) unsigned char piece[PIECE + 128];
static long child;

static int receive(void *into, long length) {
    for (char *at = into; length > 0;) {
        struct pollfd input = {0, POLLIN, 0};
        long idle[2] = {IDLE_SECONDS, 0};
        long count = SYS(ppoll, &input, 1, idle) > 0 ? SYS(read, 0, at, length) : 0;
        if (count <= 0) return 0;
        at += count, length -= count;
    }
    return 1;
}

static void emit(const void *from, long length) {
    for (const char *at = from; length > 0;) {
        long count = SYS(write, 1, at, length);
        if (count <= 0) SYS(exit, 1);
        at += count, length -= count;
    }
}

static void reply(int64_t kind, int64_t value) { emit((int64_t[]){kind, value}, 16); }

static long reply_bytes(const void *from, long length) {
    if (length > 0) reply(BYTES, length), emit(from, length);
    return length;
}

static int is_zero(long length) {
    long at = 0;
    while (at + 8 <= length && !*(uint64_t __attribute__((may_alias)) *)(piece + at)) at += 8;
    while (at < length && !piece[at]) at++;
    return at == length;
}

static long write_at(long file, long length, long offset) {
    for (long done = 0, count; done < length; done += count)
        if ((count = SYS(pwrite64, file, piece + done, length - done, offset + done)) <= 0) return count ? count : -EIO;
    return 0;
}

static long read_status(long file, struct status *status) { return SYS(statx, file, "", AT_EMPTY_PATH, 0x7ff, status); }

static long open_path(const char *path, long flags, long mode) {
    return SYS(openat, AT_FDCWD, path, flags | O_NONBLOCK | O_CLOEXEC, mode);
}

static long finish(long file, long result) {
    if (file >= 0) SYS(close, file);
    return result;
}

static long open_regular(const char *path, long flags) {
    struct status status;
    long file = open_path(path, flags, 0), result = file < 0 ? file : read_status(file, &status);
    if (result == 0 && (status.mode & S_IFMT) != S_IFREG) result = -EINVAL;
    return result < 0 ? finish(file, result) : file;
}

static long send_file(long file, long offset, long length) {
    for (long count; length > 0; offset += count, length -= count) {
        if ((count = SYS(pread64, file, piece, length < PIECE ? length : PIECE, offset)) <= 0) return count;
        if (is_zero(count)) reply(ZEROS, count);
        else reply_bytes(piece, count);
    }
    return 0;
}

static uint32_t rotate(uint32_t value, int by) { return value >> by | value << (32 - by); }

/* FIPS 180-4, section 6.2.2. */
static void hash_block(uint32_t *sum, const unsigned char *block) {
    static const uint32_t constants[64] = {
        0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
        0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
        0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
        0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
        0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
        0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
        0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
        0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
    };
    uint32_t w[64], a = sum[0], b = sum[1], c = sum[2], d = sum[3], e = sum[4], f = sum[5], g = sum[6], h = sum[7];
    for (int t = 0; t < 16; t++, block += 4) w[t] = (uint32_t)block[0] << 24 | block[1] << 16 | block[2] << 8 | block[3];
    for (int t = 16; t < 64; t++) {
        uint32_t early = w[t - 15], late = w[t - 2];
        w[t] = w[t - 16] + w[t - 7] + (rotate(early, 7) ^ rotate(early, 18) ^ early >> 3) + (rotate(late, 17) ^ rotate(late, 19) ^ late >> 10);
    }
#pragma GCC unroll 8
    for (int t = 0; t < 64; t++) {
        uint32_t one = h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) + ((e & f) ^ (~e & g)) + constants[t] + w[t];
        uint32_t two = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
        h = g, g = f, f = e, e = d + one, d = c, c = b, b = a, a = one + two;
    }
    sum[0] += a, sum[1] += b, sum[2] += c, sum[3] += d, sum[4] += e, sum[5] += f, sum[6] += g, sum[7] += h;
}

static long hash_file(long file) {
    uint32_t sum[8] = {
        0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19,
    };
    long total = 0, held = 0, count;
    while ((count = SYS(read, file, piece + held, PIECE - held)) > 0) {
        long at = 0;
        for (total += count, held += count; held >= 64; at += 64, held -= 64) hash_block(sum, piece + at);
        memcpy(piece, piece + at, held);
    }
    if (count < 0) return count;
    for (piece[held++] = 0x80; held % 64 != 56;) piece[held++] = 0;
    for (int shift = 56; shift >= 0; shift -= 8) piece[held++] = (unsigned char)(total * 8 >> shift);
    for (long at = 0; at < held; at += 64) hash_block(sum, piece + at);
    for (int at = 0; at < 32; at++) piece[at] = (unsigned char)(sum[at / 4] >> (24 - at % 4 * 8));
    return reply_bytes(piece, 32);
}

/* `file` may be an error: the bytes are read all the same, because the next request follows them. */
static long receive_file(long file, long offset, long length, const char *new_path) {
    long result = file < 0 ? file : 0;
    int is_open = 1;
    for (long count; length > 0 && is_open; offset += count, length -= count) {
        count = length < PIECE ? length : PIECE;
        if (!(is_open = receive(piece, count))) result = -EPIPE;
        if (result == 0) result = write_at(file, count, offset);
    }
    if (result == 0) result = SYS(fsync, file);
    if (result < 0 && file >= 0 && new_path) SYS(unlinkat, AT_FDCWD, new_path);
    if (!is_open) SYS(exit, 1);
    return finish(file, result);
}

static long create_file(const char *path, long mode) {
    long file = open_path(path, O_WRONLY | O_CREAT | O_EXCL, 0600), result = file < 0 ? file : SYS(fchmod, file, mode);
    return result < 0 ? finish(file, result) : file;
}

static long copy_file(long from, const char *path) {
    struct status status;
    long offset = 0, count = read_status(from, &status), to = count < 0 ? count : create_file(path, status.mode & 0777);
    if (to < 0) return to;
    for (; (count = SYS(read, from, piece, PIECE)) > 0; offset += count) {
        long result = is_zero(count) ? 0 : write_at(to, count, offset);
        if (result < 0) return finish(to, result);
    }
    long times[4] = {status.times[3].seconds, status.times[3].nanoseconds, status.times[3].seconds, status.times[3].nanoseconds};
    if (count == 0) count = SYS(ftruncate, to, offset);
    if (count == 0) count = SYS(utimensat, to, 0, times);
    return finish(to, count < 0 ? count : SYS(fsync, to));
}

/* bbolt takes flock(2), and etcd's log a lock of the open file description. */
static long is_locked(long file) {
    struct flock lock = {.l_type = F_RDLCK};
    long result = SYS(flock, file, LOCK_SH | LOCK_NB);
    if (result == 0) result = SYS(fcntl, file, F_OFD_GETLK, &lock);
    return result == -EWOULDBLOCK ? 1 : result < 0 ? result : lock.l_type != F_UNLCK;
}

static long resolve_path(long file) {
    char link[] = "/proc/self/fd/0";
    if (file > 9) return -EMFILE;
    link[sizeof link - 2] += (char)file;
    return reply_bytes(piece, SYS(readlinkat, AT_FDCWD, link, piece, PIECE));
}

/* NFS has no rename that refuses to replace. */
static long rename_path(const char *from, const char *to) {
    long result = SYS(renameat2, AT_FDCWD, from, AT_FDCWD, to, 1);
    if (result != -EINVAL) return result;
    result = SYS(statx, AT_FDCWD, to, AT_SYMLINK_NOFOLLOW, 0, piece);
    return result == -ENOENT ? SYS(renameat2, AT_FDCWD, from, AT_FDCWD, to) : result ? result : -EEXIST;
}

/* Returns 1 + the status of wait(2), or 0 while it runs. */
static long end_program(long signal) {
    int status = 0;
    if (child <= 0) return -ECHILD;
    if (signal) SYS(kill, child, signal);
    long result = SYS(wait4, child, &status, signal != SIGKILL /* WNOHANG */);
    if (result > 0) child = 0;
    return result > 0 ? 1 + status : result;
}

/* The first word is its directory. It gets no variables, and ends with this process. */
static long start_program(char **words) {
    end_program(SIGKILL);
    for (long place = OUTPUT_FILE; place <= ERROR_FILE; place++) {
        long file = SYS(memfd_create, "output");
        if (finish(file, file < 0 ? file : SYS(dup3, file, place)) < 0) return -ENOMEM;
    }
    if ((child = SYS(clone, SIGCHLD))) return child;
    SYS(umask, 022);
    SYS(prctl, 1 /* PR_SET_PDEATHSIG */, SIGKILL);
    SYS(dup3, open_path("/dev/null", O_RDONLY, 0), 0), SYS(dup3, OUTPUT_FILE, 1), SYS(dup3, ERROR_FILE, 2);
    long result = SYS(chdir, words[0]) ? -EACCES : SYS(execve, words[1], words + 1, (char *[]){0});
    return SYS(exit, result == -ENOENT ? 127 : 126);
}

/* The helper has a network of its own: only a program that it has started listens there. */
static long ask_port(long port, const char *question, long length) {
    struct { uint16_t family; unsigned char port[2], ip[4], rest[8]; } address = {AF_INET, {port >> 8, port & 255}, {127, 0, 0, 1}, {0}};
    long socket = SYS(socket, AF_INET, SOCK_STREAM | SOCK_CLOEXEC), result = socket;
    if (result >= 0) result = SYS(connect, socket, &address, sizeof address);
    if (result >= 0) result = SYS(write, socket, question, length);
    while (result > 0) {
        struct pollfd input = {(int)socket, POLLIN, 0};
        long limit[2] = {2, 0};
        result = SYS(ppoll, &input, 1, limit) > 0 ? reply_bytes(piece, SYS(read, socket, piece, PIECE)) : -ETIMEDOUT;
    }
    return finish(socket, result);
}

static long answer_on_file(const struct request *request, char **words, long file) {
    long result;
    switch (request->call) {
    case RESOLVE: return resolve_path(file);
    case READ: return send_file(file, request->number[0], request->number[1]);
    case HASH: return hash_file(file);
    case LOCKED: return is_locked(file);
    case COPY: return copy_file(file, words[1]);
    case CHMOD: return SYS(fchmod, file, request->number[0]);
    case SYNC: return SYS(fsync, file);
    default:
        while ((result = reply_bytes(piece, SYS(getdents64, file, piece, PIECE))) > 0) {}
        return result;
    }
}

static long answer(const struct request *request, char **words) {
    const int64_t *number = request->number;
    const char *path = words[0];
    long file, result;
    switch (request->call) {
    case USER: return SYS(geteuid, 0);
    case STAT:
        result = SYS(statx, AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, 0x7ff, piece);
        return result < 0 ? result : reply_bytes(piece, sizeof(struct status));
    case SPACE: {
        long sizes[16]; /* struct statfs: f_bavail and f_frsize */
        return (result = SYS(statfs, path, sizes)) < 0 ? result : sizes[4] * sizes[9];
    }
    case CREATE: return receive_file(create_file(path, number[0]), 0, number[1], path);
    case PATCH: return receive_file(open_regular(path, O_WRONLY | O_NOFOLLOW), number[0], number[1], 0);
    case RENAME: return rename_path(path, words[1]);
    case LINK: return SYS(linkat, AT_FDCWD, path, AT_FDCWD, words[1]);
    case MKDIR: return SYS(mkdirat, AT_FDCWD, path, number[0]);
    case RMDIR: return SYS(unlinkat, AT_FDCWD, path, AT_REMOVEDIR);
    case UNLINK: return SYS(unlinkat, AT_FDCWD, path, 0);
    case CHOWN: return SYS(fchownat, AT_FDCWD, path, number[0], number[1], AT_SYMLINK_NOFOLLOW);
    case START: return start_program(words);
    case END: return end_program(number[0]);
    case ASK: return ask_port(number[0], path, request->text_length - 1);
    case RESOLVE: file = open_path(path, O_PATH, 0); break;
    case LIST: file = open_path(path, O_RDONLY | O_DIRECTORY, 0); break;
    case CHMOD: file = open_path(path, O_RDONLY | O_NOFOLLOW, 0); break;
    case SYNC: file = open_path(path, O_RDONLY, 0); break;
    case READ: case HASH: case LOCKED: case COPY: file = open_regular(path, O_RDONLY); break;
    default: return -ENOSYS;
    }
    return file < 0 ? file : finish(file, answer_on_file(request, words, file));
}

static void serve(void) {
    static char text[MAX_TEXT + 1], *words[MAX_WORDS + 2];
    struct request request;
    SYS(umask, 0);
    reply(DONE, 0);
    while (receive(&request, sizeof request) && (uint64_t)request.text_length <= MAX_TEXT && receive(text, request.text_length)) {
        long count = 0;
        for (long at = 0; at < request.text_length && count <= MAX_WORDS; at++)
            if (at == 0 || !text[at - 1]) words[count++] = text + at;
        text[request.text_length] = 0, words[count] = 0;
        long result = count > MAX_WORDS ? -E2BIG : answer(&request, words);
        reply(result < 0 ? result : DONE, result);
    }
}

/* Signal 0 is not sent: it only shows whether another process exists. The first process gets TERM only if it waits for it. */
static void wait_until_alone(void) {
    uint64_t term = 1ull << (SIGTERM - 1);
    long second[2] = {1, 0};
    SYS(rt_sigprocmask, SIG_BLOCK, &term, 0, sizeof term);
    for (int alone = 0; alone < ALONE_SECONDS && SYS(rt_sigtimedwait, &term, 0, second, sizeof term) != SIGTERM;)
        alone = SYS(kill, -1, 0) == -ESRCH ? alone + 1 : 0;
}

__attribute__((used)) void begin(long *stack) {
    if (stack[0] == 2 && *(char *)stack[2] == 'w') wait_until_alone();
    else serve();
    SYS(exit, 0);
}
