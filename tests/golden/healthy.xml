<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="quorate check" tests="3" skipped="0" failures="0" errors="0" time="0.024">
    <testsuite name="healthy" tests="3" skipped="0" errors="0" failures="0">
        <properties>
            <property name="taken_at" value="2026-11-24T18:00:00Z"/>
            <property name="backend" value="etcd"/>
            <property name="quorum" value="healthy"/>
            <property name="verdict" value="ok"/>
            <property name="serving" value="ok"/>
            <property name="data-safety" value="not checked"/>
            <property name="hardening" value="not checked"/>
        </properties>
        <testcase name="quorum-lost" classname="healthy">
            <system-out>Does a majority of the voters serve?</system-out>
        </testcase>
        <testcase name="quorum-margin" classname="healthy">
            <system-out>Are all voters serving?</system-out>
        </testcase>
        <testcase name="leader-agreement" classname="healthy">
            <system-out>Do all members see the same leader?</system-out>
        </testcase>
    </testsuite>
</testsuites>
