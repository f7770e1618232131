//! Scripts that run on the other side, with arguments `$1`, `$2` … The last line on standard error is the reason of a
//! failure, and ends with the system's message in the C locale.

/// End of standard error if the command itself exited with 255, which otherwise means that ssh failed.
pub(super) const MARK_255: &[u8] = b"quorate: the command ended with 255\n";

/// Runs its arguments.
pub(super) const RUN: &str = r#"
"$@"
code=$?
[ "$code" -ne 255 ] || echo 'quorate: the command ended with 255' >&2
exit "$code"
"#;

/// Prints `absent` only if the path does not exist, not for other errors.
pub(super) const STAT: &str = r#"
said=$(stat -c '%f %s %u %g %d %i %.9Y' -- "$1" 2>&1) && { echo "$said"; exit 0; }
case $said in
*': No such file or directory') echo absent ;;
*) printf '%s\n' "$said" >&2; exit 1 ;;
esac
"#;

/// `ls` reports the reason of a failure. The shell lists the names, because it can separate them with NUL on every system.
pub(super) const LIST: &str = r#"
ls -A -- "$1/" >/dev/null || exit 1
cd -- "$1" || exit 1
for name in * .[!.]* ..?*; do
    if [ -e "./$name" ] || [ -L "./$name" ]; then printf '%s\0' "$name"; fi
done
exit 0
"#;

/// Lists the directory of each argument, with a slash after its names. A directory that does not exist has no names.
pub(super) const LIST_EACH: &str = r#"
for dir; do
    if said=$(ls -A -- "$dir/" 2>&1 >/dev/null); then
        cd -- "$dir" || exit 1
        for name in * .[!.]* ..?*; do
            if [ -e "./$name" ] || [ -L "./$name" ]; then printf '%s\0' "$name"; fi
        done
    else
        case $said in *': No such file or directory') ;; *) exit 1 ;; esac
    fi
    printf /
done
"#;

pub(super) const REAL_PATH: &str = r#"realpath -ez -- "$1""#;

pub(super) const READ: &str = r#"
if [ -e "$1" ] && [ ! -f "$1" ]; then echo "$1: not a regular file" >&2; exit 1; fi
exec head -c "$2" -- "$1"
"#;

/// Prints a file until only zeros are left, and reports on standard error from where to where those go. Each piece is a quarter of
/// what was sent, so a large file needs few processes. The rest is searched after a piece was sent: as with `cat`, no part of the
/// copy is older than a part before it. A rest that cannot be read counts as data. `head` reports why a file cannot be opened.
/// `cmp` searches a hundred times as fast as `tr`, but a host need not have it.
pub(super) const FETCH: &str = r#"
if [ -e "$1" ] && [ ! -f "$1" ]; then echo "$1: not a regular file" >&2; exit 1; fi
head -c 0 -- "$1" || exit 1
exec 3<"$1"
sent=0
while :; do
    blocks=$((sent / 262144 + 1))
    dd bs=65536 count="$blocks" iflag=fullblock status=none <&3 || exit 1
    sent=$((sent + blocks * 65536))
    size=$(stat -c %s - <&3) || exit 1
    [ "$sent" -lt "$size" ] || break
    cmp -s -i "$sent:0" -n "$((size - sent))" /proc/self/fd/3 /dev/zero 2>/dev/null && break
    found=$({ { tail -c "+$((sent + 1))" /proc/self/fd/3 || echo x; } | tr -d '\000' || echo x; } 2>/dev/null | head -c 1 | wc -c)
    [ "$found" != 0 ] || break
done
echo "quorate: zeros $sent $size" >&2
"#;

/// The time of the host, the time of the last change of a file, its size, and a word that each change alters.
pub(super) const VERSION: &str = r#"date +%s && stat -L -c '%Z %s %d:%i:%.9Y:%.9Z' -- "$1""#;

pub(super) const FREE_SPACE: &str = r#"stat -f -c '%a %S' -- "$1""#;

pub(super) const SHA256: &str = r#"
if [ -e "$1" ] && [ ! -f "$1" ]; then echo "$1: not a regular file" >&2; exit 1; fi
exec sha256sum -- "$1"
"#;

pub(super) const SAME_FILESYSTEM: &str = r#"
stat -L -c %d -- "$1" "$2" && realpath -ez -- "$1" "$2" && cat /proc/self/mountinfo
"#;

pub(super) const LOCKS: &str = r#"stat -L -c '%d %i' -- "$1" && cat /proc/locks"#;

pub(super) const USER: &str = "id -u";

pub(super) const SUDO_USER: &str = r#"echo "$SUDO_UID""#;

/// $1 path, $2 its directory, $3 mode, $4 length. `ln` fails if the name exists.
pub(super) const WRITE: &str = r#"
umask 077
if [ -e "$1" ] || [ -L "$1" ]; then echo "$1: File exists" >&2; exit 1; fi
temporary=$(mktemp -- "$2/.quorate-XXXXXXXXXX") || exit 1
trap 'rm -f -- "$temporary"' EXIT
trap 'exit 1' HUP INT TERM
cat >"$temporary" || exit 1
if [ "$(wc -c <"$temporary")" -ne "$4" ]; then echo "$1: not all of it arrived" >&2; exit 1; fi
chmod -- "$3" "$temporary" && sync -- "$temporary" && ln -T -- "$temporary" "$1" || exit 1
rm -f -- "$temporary"
sync -- "$2"
"#;

/// $1 from, $2 to, $3 and $4 their directories. `mv -n` prints no error if the target exists, so the result is compared.
pub(super) const RENAME: &str = r#"
before=$(stat -c %d:%i -- "$1") || exit 1
if [ -e "$2" ] || [ -L "$2" ]; then echo "$2: File exists" >&2; exit 1; fi
mv -nT -- "$1" "$2" || exit 1
after=$(stat -c %d:%i -- "$2") || exit 1
if [ "$after" != "$before" ]; then echo "$2: File exists" >&2; exit 1; fi
sync -- "$3" "$4"
"#;

/// $1 from, $2 to, $3 the directory of `to`. Without root, `cp` changes the owner of the files without an error.
pub(super) const COPY: &str = r#"
stat -- "$1" >/dev/null || exit 1
if [ -L "$1" ]; then echo "$1: it is a symbolic link: name what it points to" >&2; exit 1; fi
if [ -e "$2" ] || [ -L "$2" ]; then echo "$2: File exists" >&2; exit 1; fi
odd=$(find "$1" ! -type f ! -type d ! -type l -print | head -n 1)
if [ -n "$odd" ]; then echo "$odd: it is neither a file, a directory nor a link" >&2; exit 1; fi
user=$(id -u)
if [ "$user" -ne 0 ] && [ -n "$(find "$1" ! -user "$user" -print | head -n 1)" ]; then
    echo "$1: files of another user: Operation not permitted" >&2
    exit 1
fi
whole=$(realpath -e -- "$1" && echo .) && target=$(realpath -e -- "$3" && echo .) || exit 1
case ${target%??}/ in
"${whole%??}"/*) echo "$1: a directory cannot be copied into itself" >&2; exit 1 ;;
esac
if [ -d "$1" ]; then mkdir -m 700 -- "$2" || exit 1; fi
cp -aT -- "$1" "$2" && sync -f -- "$2" && sync -- "$3"
"#;

/// $1 path, $2 mode, $3 its directory.
pub(super) const MAKE_DIR: &str = r#"mkdir -m "$2" -- "$1" && sync -- "$1" "$3""#;

pub(super) const REMOVE_EMPTY_DIR: &str = r#"cd -- "$1/.." && rmdir -- "$1" && sync -- ."#;

/// $1 path, $2 owner, $3 its directory.
pub(super) const CHOWN: &str =
    r#"chown -hR -- "$2" "$1" && sync -f -- "$3" && { [ -L "$1" ] || sync -f -- "$1"; }"#;

/// $1 path, $2 mode. `chmod` would follow a link.
pub(super) const CHMOD: &str = r#"
if [ -L "$1" ]; then echo "$1: it is a symbolic link" >&2; exit 1; fi
chmod -- "$2" "$1" && sync -- "$1"
"#;

/// $1 process id, $2 start time, $3 signal. After the last bracket: state (field 3) … start time (field 22).
pub(super) const SIGNAL: &str = r#"
pid=$1 ticks=$2 signal=$3
stat=$(cat "/proc/$pid/stat") || exit 1
set -f
set -- ${stat##*)}
case $1 in Z | X | x) echo "$pid: No such process" >&2; exit 1 ;; esac
if [ "${20}" != "$ticks" ]; then echo "$pid: No such process" >&2; exit 1; fi
kill -s "$signal" "$pid"
"#;

/// Pairs of path and content, each ended by NUL. A file that contains NULs gives one pair for each part. The arguments are
/// options of `grep` that select variables. Four processes are started, no matter how many there are to list.
pub(super) const PROCESSES: &str = r#"
exec 2>/dev/null
grep -zZHa '' /proc/[0-9]*/stat /proc/[0-9]*/status /proc/[0-9]*/cmdline
[ "$#" -eq 0 ] || grep -zZHa "$@" /proc/[0-9]*/environ
find /proc/[0-9]*/cwd /proc/[0-9]*/exe -maxdepth 0 -printf '%p\0%l\0'
exit 0
"#;

/// Options of `grep` for lines with this prefix, so that only the requested variables are transferred.
pub(super) fn grep_prefix_pattern(prefix: &str) -> [String; 2] {
    let literal = prefix.chars().flat_map(|char| match char {
        '.' | '*' | '[' | ']' | '^' | '$' | '\\' => vec!['\\', char],
        char => vec![char],
    });
    ["-e".to_owned(), format!("^{}", literal.collect::<String>())]
}
