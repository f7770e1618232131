<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="quorate check" tests="3" skipped="0" failures="1" errors="0" time="0.024">
    <testsuite name="hostile" tests="3" skipped="0" errors="0" failures="1">
        <properties>
            <property name="taken_at" value="2026-11-24T18:00:00Z"/>
            <property name="backend" value="etcd"/>
            <property name="quorum" value="at-risk"/>
            <property name="verdict" value="warning"/>
            <property name="serving" value="warning"/>
            <property name="data-safety" value="not checked"/>
            <property name="hardening" value="not checked"/>
        </properties>
        <testcase name="quorum-lost" classname="hostile">
            <system-out>Does a majority of the voters serve?</system-out>
        </testcase>
        <testcase name="quorum-margin" classname="hostile">
            <failure message="2 of 3 voters are serving; 2 are needed: one more failure stops all writes. Missing: n3\x0a::error::forged%0A\x0d\x9b31m\u{202e}txt.exe\u{fffe} $a$ {0} (host-unreachable)." type="warning">2 of 3 voters are serving; 2 are needed: one more failure stops all writes. Missing: n3\x0a::error::forged%0A\x0d\x9b31m\u{202e}txt.exe\u{fffe} $a$ {0} (host-unreachable).
fix: Start the missing voter on its own disk; `quorate inspect LOGFILE` says why it stopped. If the disk is lost, `quorate member replace` removes the member first, then adds its replacement as a learner.</failure>
        </testcase>
        <testcase name="leader-agreement" classname="hostile">
            <system-out>Do all members see the same leader?</system-out>
        </testcase>
    </testsuite>
</testsuites>
